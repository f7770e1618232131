"""Programs that must not pass."""

import pathlib
import tempfile
import unittest

import grading
import replay

NAME = "one_connection_for_each_peer"
replay.load_provocations("consul")
RECORDINGS = replay.read_recordings("consul")


def judge_script(line):
    with tempfile.TemporaryDirectory() as directory:
        program = pathlib.Path(directory, "quorate")
        program.write_text(f"#!/bin/sh\n{line}\n")
        program.chmod(0o755)
        return "\n".join(replay.judge_recordings(program, [NAME], RECORDINGS))


class Grading(unittest.TestCase):
    def test_a_program_that_knows_nothing_fails(self):
        self.assertIn("[] instead of connection-limit", judge_script("""echo '{"verdict": "unknown", "causes": []}'; exit 3"""))

    def test_a_program_that_crashes_fails_before_and_after_the_cure(self):
        for line in ("exit 101", "kill -9 $$", "exit 0"):
            self.assertEqual(judge_script(line).count("without a report"), 2)

    def test_a_program_that_always_names_the_cause_fails(self):
        report = '{"verdict": "cause", "causes": [{"id": "connection-limit", "source": "s0"}]}'
        self.assertEqual(judge_script(f"echo '{report}'; exit 2"), f"{NAME}, cured: connection-limit is still named after its cure")

    def test_the_right_cause_needs_the_right_exit_code(self):
        for code in (0, 2, 3, 101):
            problem = grading.judge_provoked("disk-full", {"code": code, "verdict": "cause", "causes": ["disk-full"]})
            self.assertEqual(problem is None, code == 2)

    def test_a_missing_recording_fails(self):
        self.assertIn("not recorded", "".join(replay.judge_recordings("false", [NAME], {})))


if __name__ == "__main__":
    # The Rust test gives --program to every script.
    unittest.main(argv=[__file__])
