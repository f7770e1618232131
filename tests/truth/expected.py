"""Reads expected.toml, and rejects a rule that is too wide."""

import pathlib
import tomllib

CASE = {"system", "layout", "fault", "standpoint"}
REQUIRED = {"check": {"system", "standpoint", "grade", "reason"}, "inspect": {"system", "error", "reason"}, "refusal": CASE | {"error", "reason"}}


def parse_rules(text):
    rules = dict.fromkeys(REQUIRED, ()) | tomllib.loads(text)
    for kind, listed in rules.items():
        for rule in listed:
            if missing := [key for key in REQUIRED[kind] if not rule.get(key)]:
                raise ValueError(f"a rule lacks {missing}: {rule}")
            if unknown := set(rule) - REQUIRED[kind] - CASE - {"truth", "at_follower"}:
                raise ValueError(f"a rule has the unknown keys {unknown}: {rule}")
    for rule in rules["check"]:
        if rule["grade"] not in ("partial", "unknown", "inferred", "reported"):
            raise ValueError(f"this grade cannot be expected: {rule}")
        if rule["grade"] == "reported" and any(len(rule.get(key, "").split()) != 1 for key in CASE):
            raise ValueError(f"`reported` needs one system, layout, fault and standpoint: {rule}")
    return rules


RULES = parse_rules(pathlib.Path(__file__).with_name("expected.toml").read_text())
