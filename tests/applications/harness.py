"""A lab under an application, the ways to lose its quorum, and the recoveries that every application has to survive."""

import logging
import os
import re
import select
import shutil
import signal
import subprocess
import tempfile
import time
import tomllib
import unittest
from contextlib import contextmanager, suppress
from pathlib import Path
from urllib.parse import urlsplit

import psutil
from clusters import waiting
from clusters.process import find_server
from clusters.web import HttpClient
from kazoo.client import KazooClient

logging.getLogger("kazoo").setLevel(logging.CRITICAL)

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
TIMEOUT_S = 300
JVM_OPTIONS = ["-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote"]


def show(*words):
    if os.environ.get("SHOW"):
        print(time.strftime("%T"), *words)


def wait(what, condition):
    result = waiting.wait(what, condition, TIMEOUT_S, pause=1)
    show("seen:", what)
    return result


def request(method, url, body=None, headers=(), context=None):
    """The status and the body; the status is 0 without an answer."""
    path = url.partition(urlsplit(url).netloc)[2]
    answer = HttpClient.from_url(url, 60, tls=context).send(method, path, body, {"Content-Type": "application/json", **dict(headers)})
    return answer.status, answer.body.decode()


def java(application, *arguments):
    return ["java", *JVM_OPTIONS, "-cp", f"{os.environ['JARS']}/{application}/*", *map(str, arguments)]


class ApplicationTest(unittest.TestCase):
    """A subclass names its `system` and its `runbook`."""

    maxDiff = None
    members = 3

    def setUp(self):
        self.dir = Path(tempfile.mkdtemp(prefix="quorate-applications-"))
        self.dir.chmod(0o755)
        (self.dir / "bin").mkdir()
        self.processes = {}
        server = find_server(self.system)
        self.environment = {
            "PATH": f"{self.dir}/bin:{os.environ['PATH']}",
            "HOME": str(self.dir),
            "LANG": "C.UTF-8",
            f"QUORATE_{self.system.upper()}": str(server if self.system == "zookeeper" else server / self.system),
        }
        self.addCleanup(self.clean_up)

    def clean_up(self):
        for name in list(self.processes):
            self.stop(name, kill=True)
        # Patroni detaches PostgreSQL.
        for file in self.dir.glob("*/data/postmaster.pid"):
            with suppress(psutil.NoSuchProcess):
                server = psutil.Process(int(file.read_text().split()[0]))
                server.send_signal(signal.SIGQUIT)
                server.wait(TIMEOUT_S)
        logs = ROOT / "target/applications" / self.id()
        shutil.rmtree(logs, ignore_errors=True)
        logs.mkdir(parents=True)
        for log in self.dir.glob("*.log"):
            shutil.copy(log, logs)
        self.quorate("lab", "down", "--all")
        shutil.rmtree(self.dir)

    def execute(self, *words, code=0, typed="", **variables):
        words = list(map(str, words))
        done = subprocess.run(
            words, input=typed, env=self.environment | variables, cwd=self.dir, text=True, timeout=2 * TIMEOUT_S,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
        )
        record = f"$ {' '.join(words)}\n{done.stdout}"
        show(record)
        with (self.dir / "commands.log").open("a") as log:
            log.write(record)
        if code is not None:
            self.assertEqual(done.returncode, code, record)
        return done.stdout

    def quorate(self, *words, **options):
        return self.execute(os.environ["QUORATE"], *words, **options)

    def spawn(self, name, words, **options):
        with (self.dir / f"{name}.log").open("a") as log:
            options = {"stdin": subprocess.DEVNULL, "stdout": log, "stderr": log, **options}
            self.processes[name] = subprocess.Popen(words, env=self.environment, cwd=self.dir, **options)

    def stop(self, name, kill=False):
        process = self.processes[name]
        process.send_signal(signal.SIGKILL if kill else signal.SIGTERM)
        process.wait(TIMEOUT_S)
        with self.processes.pop(name):
            show("stopped:", name)

    def read_log(self, name):
        return (self.dir / f"{name}.log").read_text()

    def start_client(self, words):
        self.spawn("client", words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def ask(self, line):
        """The client answers each line with one line."""
        client = self.processes["client"]
        print(line, file=client.stdin, flush=True)
        self.assertTrue(select.select([client.stdout], [], [], TIMEOUT_S)[0], f"no answer to: {line}")
        answer = client.stdout.readline()
        self.assertTrue(answer, f"the client has ended: {self.read_log('client')[-2000:]}")
        show(line, "->", answer.strip())
        return answer.strip()

    def install_command(self, name, line):
        """Maven has the classes of an application, but not its start scripts."""
        path = self.dir / "bin" / name
        path.write_text(f"#!/bin/sh\n{line}\n")
        path.chmod(0o755)

    def follow(self, heading, **options):
        """Types the commands under a heading of the runbook."""
        sections = (ROOT / f"runbooks/{self.runbook}.md").read_text().split("\n#")
        (section,) = [text for text in sections if heading in text.partition("\n")[0]]
        blocks = re.findall(r"```sh\n(.*?)```", section, re.DOTALL)
        self.assertTrue(blocks, heading)
        return self.execute("sh", "-euc", "".join(blocks), **options)

    def start_lab(self, members, *options):
        self.quorate("lab", "up", self.system, f"--nodes={members}", "--name=lab", f"--dir={self.dir}/lab", "--timeout=5m", *options)
        config = self.dir / "lab/quorate.toml"
        self.environment["QUORATE_CONFIG"] = str(config)
        (self.cluster,) = tomllib.loads(config.read_text())["clusters"].values()
        self.addresses = [endpoint.rpartition("/")[2] for endpoint in self.cluster["endpoints"]]

    def has_quorum(self):
        words = [os.environ["QUORATE"], "check", "--only=quorum-lost"]
        return subprocess.run(words, env=self.environment, capture_output=True).returncode == 0

    @contextmanager
    def zookeeper(self, chroot=""):
        client = KazooClient(",".join(self.addresses) + chroot, timeout=30)
        client.start(TIMEOUT_S)
        try:
            yield client
        finally:
            client.stop()
            client.close()

    def lose(self, *members):
        self.quorate("lab", "kill", *members)
        for member in members:
            shutil.rmtree(self.cluster["members"][member]["data_dir"])

    def make_old_backup(self):
        self.start_lab(self.members)
        self.start_application()
        self.quorate("snapshot", "save", "--to=backup")
        self.move_on()

    def lose_all(self):
        self.lose(*self.cluster["members"])

    def recover_without_precautions(self):
        self.make_old_backup()
        self.lose_all()
        self.recover("--snapshot=backup")

    def recover(self, *options):
        return self.quorate("recover", "run", "--yes", *options)

    def assert_says(self, output, phrases):
        for phrase in phrases:
            with self.subTest(phrase):
                self.assertIn(phrase, " ".join(output.split()))

    def read_plan(self, *options):
        """What is printed before the confirmation, which is refused here."""
        # The recovery itself tries the backup.
        words = ["recover", "run", *options, *(["--skip-trial"] if options else [])]
        return wait("a plan", lambda: "LOSS:" in (output := self.quorate(*words, code=4)) and output)


class Advised:
    """A subclass has the sentences `before` and `after`, and does what they say in `pause` and `resume`."""

    def recover_as_advised(self, *options):
        self.assert_says(self.read_plan(*options), [self.found, self.before])
        self.pause()
        end = self.recover(*options).partition("Report:")[2]
        self.assert_says(end, [self.after, f"quorate runbook show {self.runbook}"])
        self.resume()
        self.check_application()


class FromBackup(Advised):
    def test_from_an_old_backup(self):
        self.make_old_backup()
        self.lose_all()
        self.recover_as_advised("--snapshot=backup")


class FromEverySource(Advised):
    def test_from_a_survivor_that_lags(self):
        self.start_lab(3)
        self.start_application()
        self.quorate("lab", "kill", "n3")
        wait("a quorum", self.has_quorum)
        self.move_on()
        self.lose("n1", "n2")
        self.quorate("lab", "start", "n3")
        self.recover_as_advised()

    def test_from_a_complete_survivor_and_then_from_an_old_backup(self):
        # Every write is on three of four voters, so two survivors lose nothing.
        self.members = 4
        self.make_old_backup()
        self.lose("n3", "n4")
        self.assert_says(self.read_plan(), ["LOSS: none", self.found, "can keep running"])
        self.recover()
        self.check_without_restart()
        self.lose_all()
        self.recover_as_advised("--snapshot=backup")
