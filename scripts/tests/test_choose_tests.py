import re
import runpy
import subprocess
import unittest
from pathlib import Path

PROGRAM = Path(__file__).parents[1] / "choose-tests"
script = runpy.run_path(str(PROGRAM))
choose = script["choose_from_matrix"]

ALWAYS = ["truth::holds_as_root::matrix::etcd_plain", "causes::provoked_as_root::matrix::etcd_0"]
HISTORIES = [f"recover::histories::{system}::matrix::s{seed}" for system in ("etcd", "consul") for seed in range(20)]
VERSIONS = [f"snapshot::{function}::matrix::etcd_3_{minor}" for function in "abcd" for minor in (4, 5, 7)]
MATRIX = ALWAYS + HISTORIES + VERSIONS


class Share(unittest.TestCase):
    def test_each_function_has_its_share(self):
        for seed in *range(20), 2**32 - 1:
            functions = [name.split("::")[-3] for name in choose(MATRIX, seed)]
            self.assertCountEqual(functions, ["holds_as_root", "provoked_as_root", *"abcd", *["etcd", "consul"] * 3])

    def test_a_seed_repeats_its_choice(self):
        self.assertEqual(choose(MATRIX, 7), choose([*reversed(MATRIX), "cli::new_test"], 7))

    def test_each_test_has_its_turn(self):
        self.assertEqual({name for seed in range(60) for name in choose(MATRIX, seed)}, set(MATRIX))

    def test_slow_tests_take_turns_apart_from_the_matrix(self):
        slow = [f"snapshot::slow::{system}" for system in ("etcd", "zookeeper", "consul")]
        names = [*MATRIX, *slow, "cli::snapshot::quick"]
        shares = [script["choose_from_slow"](names, "lab::|snapshot::", seed) for seed in range(30)]
        self.assertEqual({len(share) for share in shares}, {1})
        self.assertEqual({share[0] for share in shares}, set(slow))

    def test_the_tests_of_make_test_always_run(self):
        listed = script["read_names"](script["LIVE_TESTS"])
        filterset = subprocess.check_output([PROGRAM, "1"], input="\n".join(MATRIX + listed), text=True)
        chosen = filterset.rpartition(" | test(/")[2].removesuffix("/)\n")
        self.assertEqual([name for name in listed if not re.match(chosen, name)], [])
