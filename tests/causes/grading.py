"""Judges what `quorate inspect` says about a log. Pure: live runs and replays share it. Each judge returns a problem, or None."""

import json

EXIT_CODES = {"serving": 0, "cause": 2, "unknown": 3}


def read_answer(process):
    try:
        report = json.loads(process.stdout)
        return {"code": process.returncode, "verdict": report["verdict"], "causes": [cause["id"] for cause in report["causes"]]}
    except (ValueError, KeyError):
        return {"code": process.returncode, "verdict": None, "causes": [], "stderr": process.stderr}


def find_malfunction(answer):
    if answer["verdict"] is None:
        return f"exit code {answer['code']} without a report: {answer['stderr']}"
    if answer["code"] != EXIT_CODES.get(answer["verdict"]):
        return f"exit code {answer['code']} with the verdict {answer['verdict']}"
    return None


def judge_provoked(cause, answer):
    if malfunction := find_malfunction(answer):
        return malfunction
    if answer["causes"][:1] != [cause]:
        return f"{answer['causes']} instead of {cause}"
    return None


def judge_cured(cause, answer):
    if cause in answer["causes"]:
        return f"{cause} is still named after its cure"
    return find_malfunction(answer)
