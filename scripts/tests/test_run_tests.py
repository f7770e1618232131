import contextlib
import io
import os
import runpy
import unittest
from pathlib import Path
from unittest import mock

script = runpy.run_path(str(Path(__file__).parents[1] / "run-tests"))
Job = script["Job"]
PASSED = "test result: ok. 1 passed; 0 failed; 0 ignored"


def run(*commands):
    jobs = [Job(f"job_{number}", ["sh", "-c", command]) for number, command in enumerate(commands)]
    with contextlib.redirect_stdout(io.StringIO()):
        results = script["run_jobs"](jobs, 2)
    return [(result.passed, result.failed) for result in sorted(results, key=lambda result: result.job.name)]


class Verdicts(unittest.TestCase):
    def test_the_results_of_all_programs_of_a_job_count(self):
        failed = "test result: FAILED. 3 passed; 2 failed; 0 ignored"
        self.assertEqual(run(f"echo '{PASSED}'", f"echo '{failed}'; echo '{PASSED}'; exit 101"), [(1, 0), (4, 2)])

    def test_a_crash_and_a_run_without_a_test_fail(self):
        nothing = "test result: ok. 0 passed; 0 failed; 1 ignored"
        self.assertEqual(run(f"echo '{PASSED}'; kill -KILL $$", f"echo '{nothing}'", "true"), [(1, 1), (0, 1), (0, 1)])

    def test_a_test_that_hangs_is_killed_and_fails(self):
        with mock.patch.dict(script["run_jobs"].__globals__, TIME_LIMIT_S=0):
            self.assertEqual(run("sleep 1000"), [(0, 1)])


class Order(unittest.TestCase):
    def test_a_test_that_is_marked_runs_alone(self):
        first, alone = script["read_list"]("# comment\nfirst\n\nsecond alone\n", "program")
        may_start = script["may_start"]
        self.assertEqual([may_start(alone, [first], 6), may_start(first, [alone], 6), may_start(alone, [], 6)], [False, False, True])


class Summary(unittest.TestCase):
    def test_it_says_what_was_left_out_and_what_ran_on_recordings(self):
        jobs = script["read_list"]("a::etcd\nrecorded::consul no-server\na::consul\nb_as_root", "program")
        versions = {"QUORATE_TEST_ETCD": "3.5.16", "QUORATE_TEST_ZOOKEEPER": "3.9.3"}
        with mock.patch.dict(os.environ, versions, clear=True), contextlib.redirect_stdout(io.StringIO()) as output:
            lacks = [script["find_lack"](job, False) for job in jobs]
            ran = [*jobs[:2], Job("cargo test", [], is_live=False, has_server=False)]
            script["print_summary"]([script["Result"](job, 1, 0, "") for job in ran], lacks[2:], 900, 3)
        self.assertEqual(lacks[:2], [None, None])
        for part in [
            ": 1 on etcd 3.5.16, 2 without a server.",
            "recordings: ZooKeeper, Consul, Vault",
            "1, for lack of Consul",
            "1, for lack of root",
            "make test-all",
        ]:
            self.assertIn(part, output.getvalue())
        self.assertTrue(output.getvalue().endswith("\n3 passed, 0 failed\n"))
