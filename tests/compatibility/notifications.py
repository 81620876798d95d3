#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Checks the promises of docs/clients/redis-blocking.md on three nodes."""

import argparse
import socket
import sys
from pathlib import Path

from servers import HOST, Parley, Reply, Servers, as_map, ask, read_reply, running, wait_until


class Client:
    def __init__(self, port: int, command: str) -> None:
        self.socket = socket.create_connection((HOST, port), timeout=120)
        self.replies = self.socket.makefile("rb")
        self.send(command)

    def send(self, *words: str) -> None:
        """One word is sent as an inline command."""
        request = f"*{len(words)}\r\n" + "".join(f"${len(word)}\r\n{word}\r\n" for word in words)
        self.socket.sendall((request if len(words) > 1 else words[0] + "\r\n").encode())

    def read(self) -> Reply:
        return read_reply(self.replies)

    def read_to_end(self) -> int:
        try:
            return len(self.replies.read())
        except ConnectionResetError:
            return 0

    def close(self) -> None:
        self.replies.close()
        self.socket.close()


def expect(found: object, expected: object) -> None:
    if found != expected:
        raise AssertionError(f"expected {expected!r}, found {found!r}")


def blocked_count(port: int) -> int:
    return int(str(ask(port, "INFO clients")).split("blocked_clients:")[1].split()[0])


def parked(port: int, command: str) -> Client:
    before = blocked_count(port)
    client = Client(port, command)
    wait_until(f"{command} blocks", lambda: blocked_count(port) > before)
    return client


def subscribed(port: int, channel: str) -> Client:
    client = Client(port, f"SUBSCRIBE {channel}")
    expect(client.read(), ["subscribe", channel, "1"])
    return client


def leader_and_followers(servers: Servers) -> list[int]:
    leader = servers.ports[servers.leader()]
    return [leader, *(port for port in servers.ports if port != leader)]


def waiters_are_served_in_order_and_not_after_leaving(servers: Servers) -> None:
    _, one, other = leader_and_followers(servers)
    clients = [parked(one, "BLPOP jobs 0") for _ in range(4)]
    clients.pop(1).close()
    expect(ask(other, "RPUSH jobs a b c d"), "4")
    expect([client.read() for client in clients], [["jobs", name] for name in "abc"])
    expect(ask(other, "LRANGE jobs 0 -1"), ["d"])
    expect(ask(one, "BLPOP nothing 0.01"), None)


def a_parked_client_can_be_released(servers: Servers) -> None:
    port = servers.ports[0]
    client = parked(port, "CLIENT ID\r\nBLPOP nothing 0\r\nPING")
    number = client.read()
    expect(ask(port, f"CLIENT UNBLOCK {number} ERROR"), "1")
    expect(client.read(), "-UNBLOCKED client unblocked via CLIENT UNBLOCK")
    expect(client.read(), "PONG")
    expect(ask(port, f"CLIENT KILL ID {number}"), "1")
    expect(client.read_to_end(), 0)


def a_slow_subscriber_is_disconnected(servers: Servers) -> None:
    port = servers.ports[servers.leader()]
    slow = subscribed(port, "large")
    # Each message reaches it sixteen times more, so that the log stays small.
    slow.send("PSUBSCRIBE " + " ".join("large" + "*" * count for count in range(16)))
    publisher = Client(port, "PING")
    expect(publisher.read(), "PONG")

    def is_dropped() -> bool:
        publisher.send("PUBLISH", "large", "x" * 200_000)
        return publisher.read() == "0"

    wait_until("the subscriber is dropped", is_dropped)
    slow.read_to_end()


def waiters_and_subscribers_outlast_the_leader(servers: Servers) -> None:
    leader, one, other = leader_and_followers(servers)
    wait_until("the node is ready", lambda: str(ask(one, "ROLE")).startswith("['master'"))
    waiter = parked(one, "XREAD BLOCK 0 STREAMS events $")
    listeners = [subscribed(port, "news") for port in (one, other)]
    sentinel = subscribed(one, "+switch-master")
    expect(ask(one, "PUBLISH news before"), "2")
    with servers.killed(servers.ports.index(leader)):
        successor = servers.ports[servers.leader()]
        switch = f"kv {HOST} {leader} {HOST} {successor}"
        expect(sentinel.read(), ["message", "+switch-master", switch])
        expect(ask(other, "XADD events 1-1 field value"), "1-1")
        wait_until("both are counted", lambda: ask(one, "PUBSUB NUMSUB news") == ["news", "2"])
        expect(ask(other, "PUBLISH news after"), "2")
        expect(waiter.read(), [["events", [["1-1", ["field", "value"]]]]])
        for listener in listeners:
            for text in ("before", "after"):
                expect(listener.read(), ["message", "news", text])


def a_node_without_a_quorum_releases_its_clients(servers: Servers) -> None:
    port = servers.ports[servers.leader()]
    waiter, listener = parked(port, "BLPOP nothing 0"), subscribed(port, "news")
    for index, each in enumerate(servers.ports):
        if each != port:
            servers.kill(index)
    expect(str(waiter.read()).split()[0], "-CLUSTERDOWN")
    expect(listener.read_to_end(), 0)
    expect(ask(port, "ROLE"), ["slave", "?", "0", "connect", "-1"])
    expect(ask(port, "SENTINEL GET-MASTER-ADDR-BY-NAME kv"), None)
    expect("s_down" in str(as_map(ask(port, "SENTINEL MASTER kv"))["flags"]), True)
    expect(str(ask(port, "CLUSTER SLOTS")).split()[0], "-CLUSTERDOWN")
    expect("role:master" in str(ask(port, "INFO")), False)


CHECKS = [
    waiters_are_served_in_order_and_not_after_leaving,
    a_parked_client_can_be_released,
    a_slow_subscriber_is_disconnected,
    waiters_and_subscribers_outlast_the_leader,
    a_node_without_a_quorum_releases_its_clients,
]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", type=Path, default=Path("build"), help="has bin/ and plugins/")
    with running(Parley(parser.parse_args().build)) as servers:
        for check in CHECKS:
            check(servers)
            print("passed:", check.__name__.replace("_", " "), flush=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())
