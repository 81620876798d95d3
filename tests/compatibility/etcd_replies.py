# SPDX-License-Identifier: Apache-2.0
"""Sends the same random requests to three nodes and to a real etcd, and compares the replies.

Usage: etcd_replies.py BUILD [ARGUMENTS OF UNITTEST]
PARLEY_SEED chooses other requests, and PARLEY_REQUESTS their number.
"""

import contextlib
import os
import random
from collections.abc import Iterator
from typing import Any

from etcd_case import BUILD, EtcdStoreTest, run_tests_with
from etcd_servers import Etcd, Gateway, Json, encoded

KEYS = [folder + name for folder in ("/a/", "/b/", "/c/") for name in "wxyz"]
LEASES = range(1, 5)
LAST_KEY = encoded("/z")


class Requests:
    """Draws requests around the revisions that the store has."""

    def __init__(self, seed: int) -> None:
        self.random = random.Random(seed)
        self.revision = 1
        self.compacted = 0

    def some(self, chance: float, **fields: Any) -> Json:
        return {name: value for name, value in fields.items() if self.random.random() < chance}

    def any_revision(self) -> int:
        return self.random.randint(max(self.compacted - 1, 1), self.revision + 1)

    def value(self) -> str:
        return encoded(self.random.choice(["", "red", "green", "blue"]))

    def keys(self, chance_of_range: float) -> Json:
        end = self.random.choice(["\0", "/b/", "/b0", "/c/y"])
        return {"key": encoded(self.random.choice(KEYS)),
                **self.some(chance_of_range, range_end=encoded(end))}

    def range(self) -> Json:
        # Only keys have no ties, whose order etcd leaves open.
        return {**self.keys(0.8),
                **self.some(0.3, limit=self.random.randint(1, 5), keys_only=True,
                            sort_order=self.random.choice(["ASCEND", "DESCEND"])),
                **self.some(0.07, count_only=True, min_mod_revision=self.any_revision(),
                            max_mod_revision=self.any_revision(),
                            min_create_revision=self.any_revision(),
                            max_create_revision=self.any_revision())}

    def put(self, key: str) -> Json:
        return {"key": encoded(key), "value": self.value(),
                **self.some(0.3, prev_kv=True, lease=self.random.choice(LEASES))}

    def comparison(self) -> Json:
        target, field, value = self.random.choice([
            ("VERSION", "version", self.random.randint(0, 3)),
            ("CREATE", "create_revision", self.random.choice([0, self.any_revision()])),
            ("MOD", "mod_revision", self.any_revision()),
            ("VALUE", "value", self.value()),
            ("LEASE", "lease", self.random.randint(0, 2))])
        result = self.random.choice(["EQUAL", "NOT_EQUAL", "LESS", "GREATER"])
        return {**self.keys(0.15), "target": target, "result": result, field: value}

    def operation(self, unused: list[str], may_nest: bool) -> Json:
        kind = self.random.choice(["range", "put", "put", "delete", "txn"]) if unused else "range"
        if kind == "put":
            return {"request_put": self.put(unused.pop())}
        if kind == "delete":
            return {"request_delete_range": {"key": encoded(unused.pop()), "prev_kv": True}}
        if kind == "txn" and may_nest:
            return {"request_txn": self.transaction(unused, False)}
        return {"request_range": self.range()}

    def transaction(self, unused: list[str], may_nest: bool) -> Json:
        def operations() -> list[Json]:
            return [self.operation(unused, may_nest) for _ in range(self.random.randint(1, 3))]

        return {"compare": [self.comparison() for _ in range(self.random.randint(0, 2))],
                "success": operations(), "failure": operations()}

    def next(self) -> tuple[str, Json]:
        key, lease = self.random.choice(KEYS), self.random.choice(LEASES)
        choices: list[tuple[int, str, Json]] = [
            (30, "kv/range", {**self.range(), **self.some(0.4, revision=self.any_revision())}),
            (20, "kv/put", self.put(key)),
            (4, "kv/put", {"key": encoded(key),
                           **self.some(0.5, ignore_value=True, ignore_lease=True, lease=lease,
                                       value=self.value())}),
            (1, "kv/put", self.put("")),
            (6, "kv/deleterange", {**self.keys(0.3), **self.some(0.5, prev_kv=True)}),
            (25, "kv/txn", self.transaction(self.random.sample(KEYS, len(KEYS)), True)),
            (1, "kv/txn", {"success": [{"request_put": self.put(key)}] * 2}),
            (1, "kv/compaction", {"revision": self.any_revision(), "physical": True}),
            (6, "lease/grant", {"ID": lease, "TTL": 3600}),
            (2, "lease/revoke", {"ID": lease}),
            (3, "lease/timetolive", {"ID": lease, "keys": True}),
            (1, "lease/leases", {})]
        return self.random.choices(choices, [each[0] for each in choices])[0][1:]

    def watch(self) -> Json:
        # etcd 3.4 drops a deletion that has exactly the compacted revision.
        first = self.random.randint(self.compacted + 1, self.revision)
        too_old = self.compacted > 1 and self.random.random() < 0.2
        return {"key": encoded(self.random.choice(KEYS)), "range_end": encoded("\0"),
                "start_revision": self.compacted - 1 if too_old else first,
                **self.some(0.4, prev_kv=True, filters=["NODELETE"])}


def comparable(reply: Json) -> Json:
    """Leaves out ids, terms and remaining times, and sorts what etcd keeps in hash tables."""
    if "code" in reply:
        return {"code": reply["code"], "message": reply["message"]}
    kept = {name: value for name, value in reply.items() if name != "header"}
    if "grantedTTL" in kept:
        kept["TTL"] = 0 < int(kept["TTL"]) <= int(kept["grantedTTL"])
    for name in kept.keys() & {"keys", "leases"}:
        kept[name] = sorted(kept[name], key=str)
    if "responses" in kept:
        kept["responses"] = [{kind: comparable(inner) for kind, inner in each.items()}
                             for each in kept["responses"]]
    return kept


def events_until(replies: Iterator[Json], revision: int) -> list[Json]:
    """Up to the put of LAST_KEY at that revision, or to the end of the watch."""
    events: list[Json] = []
    for reply in replies:
        if reply.get("canceled"):
            return [*events, {"compact_revision": reply["compact_revision"]}]
        events += reply.get("events", [])
        if events and int(events[-1]["kv"]["mod_revision"]) == revision:
            break
    return events


class EtcdRepliesTest(EtcdStoreTest):
    def setUp(self) -> None:
        self.etcd = self.enterContext(contextlib.closing(Etcd(BUILD)))
        self.etcd.begin()
        self.store.begin("--nodes", "3")
        self.reference, *self.nodes = (self.enterContext(contextlib.closing(Gateway(port)))
                                       for port in self.etcd.ports + self.store.ports)
        self.requests = Requests(int(os.environ.get("PARLEY_SEED", 1)))

    def compare(self, method: str, request: Json) -> None:
        expected = self.reference.call(method, request)
        found = self.requests.random.choice(self.nodes).call(method, request)
        self.assertEqual(comparable(found), comparable(expected), f"{method} {request}")
        if "code" in expected:
            return
        self.requests.revision = int(expected["header"]["revision"])
        self.assertEqual(int(found["header"]["revision"]), self.requests.revision, request)
        if method == "kv/compaction":
            self.requests.compacted = request["revision"]

    def compare_watch(self, request: Json) -> int:
        """Returns the number of events."""
        histories = []
        for port in (self.etcd.ports[0], self.requests.random.choice(self.store.ports)):
            with contextlib.closing(Gateway(port)) as gateway:
                histories.append(events_until(gateway.watch(request), self.requests.revision))
        self.assertEqual(histories[1], histories[0], request)
        return len(histories[0])

    def test_requests_and_watches_get_the_replies_of_etcd(self) -> None:
        self.maxDiff = None
        events = 0
        rounds = max(int(os.environ.get("PARLEY_REQUESTS", 4000)) // 200, 1)
        for _ in range(rounds):
            for _ in range(200):
                self.compare(*self.requests.next())
            self.compare("kv/put", {"key": LAST_KEY})
            events += sum(self.compare_watch(self.requests.watch()) for _ in range(3))
        self.assertGreater(events, 10 * rounds)


if __name__ == "__main__":
    run_tests_with("etcd")
