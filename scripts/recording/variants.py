"""Changes single values in recorded facts, to make more checks fail.

Many states, such as diverged data or an old version, take long to bring about on real
servers. A variant is kept if the release reports a key of `evidence` for it that no
other report has.
"""

import json
import re
import sys
from collections import defaultdict
from collections.abc import Iterator
from typing import Any

from .site import SERVERS, RecordingError, Site

# New values by JSON pointer.
Edits = dict[str, Any]

OLD_VERSIONS = {"etcd": "3.4.0", "zookeeper": "3.5.5", "consul": "1.9.0"}
# Clusters in one run of the program.
BATCH = 60


def find_variants(site: Site) -> list[dict[str, Any]]:
    seen = set()
    for invocation in site.invocations:
        if invocation["args"][0] == "check" and invocation["args"][-1] == "json":
            for cluster in json.loads(invocation["stdout"])["clusters"]:
                for finding in cluster["findings"]:
                    seen |= list_evidence(cluster["backend"], finding)
    variants = []
    for backend in SERVERS:
        for name in [f"facts/{backend}-healthy.json", f"facts/{backend}-unsafe.json"]:
            [facts] = json.loads((site.dir / name).read_text())
            for edits, findings in judge_edits(site, facts, propose_edits(facts)):
                new = [f for f in findings if not list_evidence(backend, f) <= seen]
                seen.update(*(list_evidence(backend, finding) for finding in new))
                if new:
                    variant = {"facts": name, "edits": edits, "backend": backend}
                    variants.append({**variant, "findings": new})
            print(f"{name}: {len(seen)} keys of evidence so far", file=sys.stderr)
    return variants


def list_evidence(backend: str, finding: dict[str, Any]) -> set[tuple[str, ...]]:
    state = "pass" if finding["status"] == "pass" else "fail"
    return {(backend, finding["check"], state, key) for key in finding["evidence"]}


def list_leaves(value: Any, pointer: str = "") -> Iterator[tuple[str, Any]]:
    if isinstance(value, dict):
        for key, item in value.items():
            escaped = key.replace("~", "~0").replace("/", "~1")
            yield from list_leaves(item, f"{pointer}/{escaped}")
    elif isinstance(value, list) and value:
        for at, item in enumerate(value):
            yield from list_leaves(item, f"{pointer}/{at}")
    else:
        yield pointer, value


def propose_edits(facts: dict[str, Any]) -> list[Edits]:
    """Each value is changed in one member, and in all."""
    groups: dict[str, Edits] = defaultdict(dict)
    public = {}
    for pointer, value in list_leaves(facts):
        if pointer.endswith("loopback"):
            # Checks of listeners pass on a loopback address.
            public[pointer] = False
        elif pointer.count("/") > 1 and not re.search("/buckets/|/unknown$", pointer):
            groups[re.sub(r"/\d+(?=/|$)", "/*", pointer)][pointer] = value
    proposals = [public]
    for group in groups.values():
        first, old = next(iter(group.items()))
        for new in propose_values(facts["common"]["backend"], old):
            proposals.append(public | {first: new})
            if len(group) > 1:
                proposals.append(public | dict.fromkeys(group, new))
    return proposals


def propose_values(backend: str, old: Any) -> list[Any]:
    if isinstance(old, bool):
        return [not old]
    if isinstance(old, int | float):
        return [old * 1000 + 2_000_000_000, *([0] if old else [])]
    if old == SERVERS[backend]:
        return [OLD_VERSIONS[backend]]
    if isinstance(old, str):
        return ["0" if old.isdigit() else "other"]
    return [["other"]] if old == [] else []


def apply_edits(text: str, edits: Edits) -> str:
    facts = json.loads(text)
    for pointer, value in edits.items():
        parent, key = None, None
        node: Any = facts
        for word in pointer.split("/")[1:]:
            name = word.replace("~1", "/").replace("~0", "~")
            parent, key = node, int(name) if isinstance(node, list) else name
            node = node[key]
        if parent is not None:
            parent[key] = value
    return json.dumps(facts)


def judge_edits(
    site: Site, facts: dict[str, Any], proposals: list[Edits]
) -> Iterator[tuple[Edits, list[dict[str, Any]]]]:
    """Leaves out the edits that give a value the wrong type."""
    text = json.dumps(facts)
    path = site.dir / "batch.json"
    for start in range(0, len(proposals), BATCH):
        batch = [(e, apply_edits(text, e)) for e in proposals[start : start + BATCH]]
        while batch:
            path.write_text("[" + ",\n".join(line for _, line in batch) + "]")
            ended = site.run(f"check --facts {path} --fail-on never -o json", None)
            if ended.returncode == 0:
                clusters = json.loads(ended.stdout)["clusters"]
                for (edits, _), cluster in zip(batch, clusters, strict=True):
                    yield edits, cluster["findings"]
                break
            wrong = re.search(r" at line (\d+) column", ended.stderr)
            if wrong is None:
                raise RecordingError(f"changed facts are not judged: {ended.stderr}")
            del batch[int(wrong[1]) - 1]
    path.unlink()
