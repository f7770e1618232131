"""Programs that must not pass."""

import collections
import pathlib
import tempfile
import unittest

import catalogue
import expected
import grading
import replay
from faults import GENERIC
from systems import SYSTEMS


def make_answer(state, verdict, causes=(), why=""):
    findings = [{"check": "start-failure", "status": "fail", "evidence": {"cause": cause}} for cause in causes]
    cluster = {"verdict": verdict, "quorum": {"state": state, "why": why}, "findings": findings}
    return {"code": grading.EXIT_CODES[verdict], "report": {"clusters": [cluster]}, "stderr": ""}


RIGHT = make_answer("at-risk", "warning", ["stopped"])


def judge_stopped_member(answer=RIGHT, **changes):
    played = {"system": "etcd", "layout": "plain", "fault": "stopped", "truth": "at-risk", "at_follower": [], "fixes": [], "logs": []}
    played["checks"] = dict.fromkeys(grading.STANDPOINTS, answer)
    return grading.judge_round(played | changes, GENERIC["stopped"], expected.RULES)


def list_recorded_rounds():
    for system in SYSTEMS.values():
        for layout in system.layouts:
            yield from replay.read_recordings(system.backend, layout).values()


class Grading(unittest.TestCase):
    def test_a_right_answer_passes(self):
        self.assertEqual(judge_stopped_member(), [])

    def test_a_program_that_never_knows_the_quorum_fails_in_every_sample(self):
        """Even though it names each cause, and without the help of the recorded grades."""
        passed = collections.Counter()
        for played in list_recorded_rounds():
            fault = catalogue.list_faults(played["system"])[played["fault"]]
            checks = dict.fromkeys(grading.STANDPOINTS, make_answer("unknown", "unknown", fault.causes[:1]))
            problems = grading.judge_round(played | {"checks": checks, "fixes": [], "logs": []}, fault, expected.RULES)
            passed[played["system"], played["layout"]] += not problems
        self.assertLess(max(passed.values()), catalogue.SAMPLE, passed)

    def test_a_program_that_crashes_is_wrong_in_every_case(self):
        recordings = replay.read_recordings("etcd", "balancer")
        for line in ("exit 101", "kill -9 $$", "exit 0"):
            with tempfile.TemporaryDirectory() as directory:
                program = pathlib.Path(directory, "quorate")
                program.write_text(f"#!/bin/sh\n{line}\n")
                program.chmod(0o755)
                grades = collections.Counter()
                self.assertTrue(list(replay.judge_recordings(program, "etcd", "balancer", recordings, grades)))
                self.assertEqual(list(grades), ["WRONG"])

    def test_the_right_report_needs_the_right_exit_code(self):
        for code in (1, 2, 3, 101, -6):
            self.assertEqual(len(judge_stopped_member(RIGHT | {"code": code})), 4)

    def test_a_missing_or_false_cause_fails(self):
        self.assertEqual(len(judge_stopped_member(make_answer("at-risk", "warning"))), 1)
        self.assertEqual(len(judge_stopped_member(make_answer("at-risk", "warning", ["stopped", "disk-full"]))), 4)

    def test_a_false_report_of_peers_fails_unless_its_case_is_named(self):
        self.assertEqual(len(judge_stopped_member(make_answer("healthy", "ok", ["stopped"], "by the report of peers only"))), 4)

    def test_a_fix_that_does_not_succeed_fails(self):
        for code in (2, 4, 64, 101):
            fix = {"standpoint": "broken-machine", "command": "quorate restart", "code": code, "stderr": ""}
            self.assertTrue(judge_stopped_member(fixes=[fix]))

    def test_an_inspect_that_crashes_or_knows_nothing_fails(self):
        for code, report in ((101, None), (0, None), (3, {"verdict": "unknown", "causes": []})):
            self.assertTrue(judge_stopped_member(logs=[{"code": code, "report": report}]))

    def test_a_missing_recording_fails(self):
        problems = list(replay.judge_recordings("false", "etcd", "plain", {}, collections.Counter()))
        self.assertEqual(len(problems), len(catalogue.list_rounds("etcd", "plain")))

    def test_a_rule_that_is_too_wide_is_rejected(self):
        for rest in ('grade = "unknown"', 'grade = "WRONG", reason = "x"', 'grade = "reported", reason = "x", fault = "frozen"'):
            with self.assertRaises(ValueError):
                expected.parse_rules(f'check = [{{ system = "etcd", standpoint = "outside-one", {rest} }}]')

    def test_every_rule_covers_a_recorded_case(self):
        unused = expected.RULES["check"]
        for played in list_recorded_rounds():
            unused = [rule for rule in unused if not any(grading.covers(rule, played, standpoint) for standpoint in grading.STANDPOINTS)]
        self.assertEqual(unused, [])


if __name__ == "__main__":
    # The Rust test gives --program to every script.
    unittest.main(argv=[__file__])
