"""Judges the elections of `quorate inspect` against the faults that were caused. Each judge yields problems."""

from datetime import datetime

CAUSES = {"handover": "handover", "stop": "restart", "kill": "restart", "pause": "pause", "link": "link", "disk": "disk-stall"}


def list_during(fault, elections):
    times = [datetime.fromisoformat(election["time"]).timestamp() for election in elections]
    # etcd 3.4 logs elections in whole seconds.
    return [election for election, time in zip(elections, times) if fault["began"] <= time + time.is_integer() < fault["ended"]]


def judge_elections(faults, elections):
    """With all logs, the first election of each fault has its cause and its member."""
    for fault in faults:
        found = [(election["cause"], election["member"]) for election in list_during(fault, elections)]
        if not found or found[0] not in [(CAUSES[fault["fault"]], member) for member in fault["members"]]:
            yield f"{fault['fault']} of {fault['members']}: {list_during(fault, elections)}"
    yield from judge_guesses(faults, elections, "no log")


def judge_guesses(faults, elections, missing):
    """A cause may be unknown, but not wrong."""
    for fault in faults:
        allowed = {CAUSES[fault["fault"]], "not-known"}
        # Only its own log tells why a leader of etcd handed over.
        if fault["fault"] == "stop" and missing in fault["members"]:
            allowed.add("handover")
        for election in list_during(fault, elections):
            if election["cause"] not in allowed:
                yield f"{fault['fault']} of {fault['members']}, without {missing}: {election}"
