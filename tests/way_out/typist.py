"""An operator who only types what quorate prints, and states only what is true."""

import dataclasses
import os
import re
import shlex
import subprocess
import threading
import time

from hosts import QUORATE, list_variables

# The first `check` is one of them.
MOST_COMMANDS = 4
SECONDS_FOR_A_COMMAND = int(os.environ.get("WAY_OUT_SECONDS", "300"))
# Where the first `check` asks only for that, the operator waits for the key holders and an election before the next one.
SECONDS_TO_UNSEAL = 8
# In the order of preference. The others only show something, or end a run and leave the cluster down.
VERBS = [["recover", "resume"], ["recover", "run"], ["member", "replace"], ["member", "add"], ["recover", "rollback"]]
# No emergency here gives the operator a reason for these.
UNTRUE = {"--replace-data", "--assume-no-jobs", "--assume-paused", "--skip-trial", "--insecure-skip-tls-verify", "--dry-run"}


@dataclasses.dataclass
class Knowledge:
    """What the operator knows without quorate."""

    target: str = "prod"
    # Hosts whose member, with the data that it had, will not come back.
    dead: list = dataclasses.field(default_factory=list)
    # Only where no disk has the data.
    backup: str | None = None
    wants_copy: bool = False

    def is_dead(self, name):
        return any(name == host.name or name.split(":")[0] == host.address for host in self.dead)

    def fill_in(self, words):
        """None if a placeholder stands for nothing that the operator has."""
        known = {"FILE": self.backup, "TARGET": self.target, "NAME": ",".join(host.name for host in self.dead)}
        filled = []
        for word in words:
            option, equals, value = word.rpartition("=")
            if re.fullmatch("[A-Z_]{3,}[,…]*", value) and not (value := known.get(value.rstrip(",…"))):
                return None
            filled.append(option + equals + value)
        return filled

    def is_true(self, words):
        named = re.findall(r"--assume-dead[= ](\S+)", " ".join(words))
        is_copy_wanted = self.wants_copy or "--allow-foreign-snapshot" not in words
        return all(self.is_dead(name) for names in named for name in names.split(",")) and is_copy_wanted and not UNTRUE & set(words)


def list_printed_commands(text):
    """Between backticks, where a line may have been wrapped, or alone on a line."""
    quoted = re.findall(r"`quorate ([^`]+)`", " ".join(text.split()))
    return [shlex.split(line) for line in quoted + re.findall(r"^\s*quorate ([^`\n]+)$", text, re.MULTILINE)]


class Operator:
    def __init__(self, machines, knowledge):
        self.machines, self.knowledge = machines, knowledge
        self.typed, self.transcript, self.is_asked_to_unseal = [], [], False
        self.on_line = None

    def type_command(self, words):
        """The exit code, and all that was printed."""
        began, lines = time.monotonic(), []
        if self.on_line and words[0] == "recover" and "-v" not in words:
            # Only then does each step have its lines.
            words = [*words, "-v"]
        self.note(f"$ quorate {shlex.join(words)}\n")
        pipes = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        with subprocess.Popen([QUORATE, *words], env=list_variables(self.machines), cwd=self.machines.directory, text=True, **pipes) as process:
            limit = threading.Timer(SECONDS_FOR_A_COMMAND, process.kill)
            limit.start()
            try:
                for line in process.stdout:
                    lines.append(line)
                    self.note(f"{time.monotonic() - began:5.1f} {line}")
                    self.is_asked_to_unseal |= "unseal" in line.lower()
                    if self.on_line:
                        self.on_line(line)
                process.wait()
            finally:
                limit.cancel()
                process.kill()
        self.note(f"exit code {process.returncode}\n")
        assert process.returncode >= 0, f"`quorate {shlex.join(words)}` has not ended within {SECONDS_FOR_A_COMMAND} s"
        return process.returncode, "".join(lines)

    def note(self, text):
        self.transcript.append(text)
        if os.environ.get("SHOW"):
            print(text, end="", flush=True)

    def choose_next(self, text):
        """Of the true commands, one that says most of what the operator knows."""
        filled = filter(None, map(self.knowledge.fill_in, list_printed_commands(text)))
        usable = [words for words in filled if words[:2] in VERBS and self.knowledge.is_true(words)]

        def rank(words):
            statements = sum(word.startswith(("--assume-dead", "--snapshot", "--allow-foreign-snapshot")) for word in words)
            return VERBS.index(words[:2]), -statements

        best = min(usable, key=rank, default=None)
        return best and best + ["--yes"] * ("--yes" not in best)

    def find_way_out(self):
        """Returns when a recovery, or a change of members, has succeeded."""
        words, refusals = ["check", self.knowledge.target], set()
        while True:
            self.typed.append(words)
            code, text = self.type_command(words)
            if code == 0 and words[0] != "check" and words[1] != "rollback":
                return
            # Advice before the last error, as in the plan, is not about that error.
            errors = list(re.finditer(r"^(error|refused)\b.*", text, re.MULTILINE))
            if errors:
                text, refusal = text[errors[0].start() :], errors[0][0]
                assert refusal not in refusals, f"repeated: {refusal}"
                refusals.add(refusal)
            last, words = words, self.choose_next(text)
            if not words and len(self.typed) == 1 and "`vault operator unseal" in text:
                time.sleep(SECONDS_TO_UNSEAL)
                words = next((words for words in list_printed_commands(text) if words[0] == "check"), None)
            assert words, f"dead end: `quorate {shlex.join(last)}` prints no command that helps and is true"
            assert len(self.typed) < MOST_COMMANDS, f"{MOST_COMMANDS} commands are not enough"
