#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Checks the promises of docs/clients/redis-{blocking,users}.md on three nodes."""

import argparse
import base64
import contextlib
import http.client
import json
import socket
import subprocess
import sys
import time
import tomllib
import urllib.request
from collections.abc import Iterator
from pathlib import Path

from partitions import PartitionableParley
from servers import HOST, Parley, Reply, Servers, as_map, ask, read_reply, running, wait_until

KILL_NOBODY = "CLIENT KILL NAME nobody"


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


def parked(port: int, command: str) -> Client:
    client = Client(port, "CLIENT ID")
    number = client.read()
    client.send(command)
    wait_until(f"{command} blocks", lambda: "flags=b" in str(ask(port, f"CLIENT LIST ID {number}")))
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


def all_nodes_count_all_clients(servers: Servers) -> None:
    port = servers.ports[0]
    wait_until("the cluster version is 5", lambda: ask(port, "SPUBLISH room m") == "0")
    clients = [subscribed(each, "room") for each in servers.ports]
    wait_until("all are counted", lambda: ask(port, "PUBSUB NUMSUB room") == ["room", "3"])
    wait_until("all are listed", lambda: str(ask(port, "CLIENT LIST")).count(" sub=1 ") == 3)
    wait_until("INFO has all", lambda: "pubsub_clients:3" in str(ask(port, "INFO clients")))
    expect(ask(port, "EVAL \"return redis.call('PUBLISH', 'room', 'm')\" 0"), "3")
    for client in clients:
        expect(client.read(), ["message", "room", "m"])
    clients[1].send("UNSUBSCRIBE\r\nSSUBSCRIBE room")
    expect(clients[1].read(), ["unsubscribe", "room", "0"])
    expect(clients[1].read(), ["ssubscribe", "room", "1"])
    expect([ask(port, "PUBLISH room m"), ask(port, "SPUBLISH room s")], ["2", "1"])
    expect(clients[1].read(), ["smessage", "room", "s"])
    for client in clients:
        client.close()
    wait_until("none is counted", lambda: ask(port, "PUBSUB CHANNELS") == [])


def clients_of_other_nodes_are_controlled(servers: Servers) -> None:
    leader, one, other = leader_and_followers(servers)
    client = parked(one, "CLIENT ID\r\nBLPOP nothing 0")
    expect(ask(other, f"CLIENT UNBLOCK {client.read()}"), "1")
    expect(client.read(), None)
    expect(ask(other, "CLIENT PAUSE 600000 WRITE"), "OK")
    client.send("PING\r\nSET paused 1")
    expect([client.read(), ask(one, "GET paused")], ["PONG", None])
    expect([ask(leader, "CLIENT UNPAUSE"), client.read()], ["OK", "OK"])
    expect(ask(leader, "ACL SETUSER leaver on >secret"), "OK")
    for request, reply in (("{}", "3"), ("MULTI\r\n{}\r\nEXEC", ["3"])):
        clients = [Client(port, "AUTH leaver secret") for port in servers.ports]
        expect([each.read() for each in clients], ["OK"] * 3)
        administrator = Client(one, request.format("CLIENT KILL USER leaver"))
        expect([administrator.read() for _ in request.splitlines()][-1], reply)
        expect([each.read_to_end() for each in clients], [0] * 3)


def a_node_that_returns_obeys_the_pause(servers: Servers) -> None:
    leader, one, other = leader_and_followers(servers)
    servers.kill(servers.ports.index(one))
    expect(ask(other, "CLIENT PAUSE 600000 WRITE"), "OK")
    servers.launch(servers.ports.index(one))
    wait_until("the node listens", lambda: ask(one, "ECHO up") == "up")
    writer = Client(one, "SET paused 2")
    wait_until("the write is held", lambda: "blocked_clients:1" in str(ask(one, "INFO clients")))
    with servers.killed(servers.ports.index(other)):
        expect(ask(one, "GET paused"), "1")
        expect([ask(leader, "CLIENT UNPAUSE"), writer.read()], ["OK", "OK"])
    expect(ask(other, "GET paused"), "2")


@contextlib.contextmanager
def a_pause_keeps_expired_keys(servers: Parley) -> Iterator[None]:
    """A migration compares the data during a pause. DBSIZE would itself remove the key."""
    leader = servers.leader()

    def count_keys() -> str:
        url = f"http://{HOST}:{servers.http_ports[leader]}/metrics"
        with urllib.request.urlopen(url, timeout=120) as page:
            return str(page.read().decode().split("\nparley_kv_keys")[1].split()[1])

    port = servers.ports[leader]
    expect([ask(port, "SET doomed 1 PX 300"), ask(port, "CLIENT PAUSE 600000 WRITE")], ["OK", "OK"])
    keys = count_keys()
    removed_at = time.monotonic() + 3  # Without a pause, the leader would have removed it by then.
    yield
    time.sleep(max(removed_at - time.monotonic(), 0))
    expect([count_keys(), ask(port, "CLIENT UNPAUSE")], [keys, "OK"])


def expiries_and_changes_are_announced(servers: Servers) -> None:
    leader, one, other = leader_and_followers(servers)
    expect(ask(leader, "CONFIG SET notify-keyspace-events Ex"), "OK")
    listener = subscribed(other, "__keyevent@0__:expired")
    target = Client(one, "CLIENT ID\r\nSUBSCRIBE __redis__:invalidate")
    number, _ = target.read(), target.read()
    cache = Client(one, f"CLIENT TRACKING ON BCAST NOLOOP REDIRECT {number}\r\nSET brief 1 PX 50")
    expect([cache.read(), cache.read()], ["OK", "OK"])
    expect(target.read(), ["message", "__redis__:invalidate", ["brief"]])
    expect(listener.read(), ["message", "__keyevent@0__:expired", "brief"])
    cache.send(f"CLIENT TRACKING OFF\r\nCLIENT TRACKING ON REDIRECT {number}")
    cache.send("EVAL", "return redis.call('GET', 'undeclared')", "0")
    expect([cache.read(), cache.read(), cache.read()], ["OK", "OK", None])
    expect(ask(other, "SET undeclared 1"), "OK")
    expect(target.read(), ["message", "__redis__:invalidate", ["undeclared"]])


def post(port: int, path: str, login: str, body: str = "") -> tuple[int, dict[str, str]]:
    connection = http.client.HTTPConnection(HOST, port, timeout=120)
    header = "Basic " + base64.b64encode(login.encode()).decode()
    connection.request("POST", "/objects/kv/" + path, body, {"Authorization": header})
    response = connection.getresponse()
    return response.status, json.loads(response.read())


def a_user_has_the_same_rules_everywhere(servers: Servers) -> None:
    assert isinstance(servers, Parley)
    leader, one, other = leader_and_followers(servers)
    expect(ask(one, "ACL SETUSER app on >secret ~app:* &room +@all -@admin"), "OK")
    idle, listener = Client(leader, "AUTH app secret"), Client(other, "AUTH app secret")
    expect([idle.read(), listener.read()], ["OK", "OK"])
    idle.send("PARLEY.CALL kv SET theirs 1\r\nPARLEY.CALL kv SET app:1 1")
    expect([str(idle.read()).split()[0], idle.read()], ["-NOPERM", "OK"])
    port = servers.http_ports[servers.ports.index(leader)]
    expect(post(port, "pull?state=0", "app:wrong")[0], 401)
    for path in ("pull", "state", "members"):
        expect(post(port, path, "app:secret")[0], 403)

    def invoke(command: str) -> str:
        branch = post(port, "pull?state=0", "app:secret")[1].get("branch")
        return str(post(port, f"invoke?branch={branch}", "app:secret", command)[1].get("value"))

    wait_until("HTTP refuses another key", lambda: "NOPERM" in invoke("SET theirs 1"))
    wait_until("HTTP takes the user's key", lambda: invoke("SET app:1 2") == "OK")
    expect(ask(one, "ACL SETUSER guest on >secret +@all"), "OK")
    pulled = post(port, "pull?state=0", "app:secret")[1].get("branch", "1")
    for foreign in (pulled, pulled.split("-")[0]):
        expect(post(port, f"push?branch={foreign}", "guest:secret")[0], 403)
    listener.send("SUBSCRIBE room")
    expect(listener.read(), ["subscribe", "room", "1"])
    expect(ask(one, "ACL SETUSER app resetchannels"), "OK")
    expect(listener.read_to_end(), 0)
    expect(ask(one, "ACL DELUSER app"), "1")
    expect(idle.read_to_end(), 0)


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
    expect("not confirmed" in str(ask(port, KILL_NOBODY)), True)


def a_node_that_knows_no_cluster_version_confirms_no_pause(build: Path) -> None:
    with contextlib.closing(Parley(build).with_resp('request_timeout = "500ms"')) as cluster:
        cluster.processes[0] = subprocess.Popen(cluster.command(0))
        wait_until("r0 listens", lambda: ask(cluster.ports[0], "ECHO up") == "up")
        expect(str(ask(cluster.ports[0], "CLIENT PAUSE 0")).split()[0], "-CLUSTERDOWN")


def a_node_that_only_seemed_stopped_closes_its_connections(build: Path) -> None:
    cluster = PartitionableParley(build)
    with running(cluster):
        caller, _, hidden = cluster.ports
        wait_until("the store serves", lambda: ask(caller, "SET k v") == "OK")
        older = Client(hidden, "CLIENT SETNAME older")
        wait_until("it is listed", lambda: "older" in str(ask(caller, "CLIENT LIST")))
        with cluster.links[0, 2].rejecting(), cluster.links[2, 0].rejecting():
            expect("by r2;" in str(ask(caller, "CLIENT KILL NAME older")), True)
            with cluster.links[1, 2].rejecting(), cluster.links[2, 1].rejecting():
                wait_until("r2 is skipped", lambda: ask(caller, "CLIENT KILL NAME older") == "0")
                expect("not confirmed" in str(ask(hidden, KILL_NOBODY)), True)
                expect(older.read(), "OK")
                older.send("ECHO open")
                expect(older.read(), "open")
        expect(older.read_to_end(), 0)


def the_compatibility_changes_node_by_node(build: Path) -> None:
    """Replicas and their logs must agree, whatever their own setting is."""
    with running(Parley(build).like_valkey()) as servers:
        assert isinstance(servers, Parley)
        older, newer, _ = servers.ports

        def write(port: int) -> None:
            ask(port, "EVAL \"redis.call('RPUSH', 'numbers', 0.1)\" 0")
            ask(port, f"XREADGROUP GROUP g {port} STREAMS s >")

        expect(ask(newer, "XGROUP CREATE s g $ MKSTREAM"), "OK")
        write(newer)
        with servers.killed(0):
            expect("not confirmed by r0;" in str(ask(newer, KILL_NOBODY)), True)
            text = servers.deployment.read_text()
            servers.deployment.write_text(text.replace("valkey-9", "redis-7"))
        write(older)
        with servers.killed(2):
            wait_until("r2 counts as stopped", lambda: ask(older, KILL_NOBODY) == "0")
            # A node whose host still accepts connections may have clients.
            address = tomllib.loads(text)["principals"]["r2"]["address"]
            with socket.create_server((HOST, int(address.rpartition(":")[2]))):
                wait_until("r2 is named", lambda: "by r2;" in str(ask(older, KILL_NOBODY)))
        for port, name in ((older, "parley"), (newer, "redis")):
            expect(as_map(ask(port, "HELLO"))["server"], name)
            expect(ask(port, "LRANGE numbers 0 -1"), ["0.1", "0.10000000000000001"])
            expect("'consumers', '1'" in str(ask(port, "XINFO GROUPS s")), True)


CHECKS = [
    waiters_are_served_in_order_and_not_after_leaving,
    a_parked_client_can_be_released,
    all_nodes_count_all_clients,
    clients_of_other_nodes_are_controlled,
    a_node_that_returns_obeys_the_pause,
    expiries_and_changes_are_announced,
    a_user_has_the_same_rules_everywhere,
    a_slow_subscriber_is_disconnected,
    waiters_and_subscribers_outlast_the_leader,
    a_node_without_a_quorum_releases_its_clients,
]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", type=Path, default=Path("build"), help="has bin/ and plugins/")
    build = parser.parse_args().build
    with running(servers := Parley(build)):
        wait_until("the store has lists", lambda: ask(servers.ports[0], "LLEN nothing") == "0")
        # The checks that have nodes of their own use the time that the first one waits.
        with a_pause_keeps_expired_keys(servers):
            the_compatibility_changes_node_by_node(build)
            a_node_that_knows_no_cluster_version_confirms_no_pause(build)
            a_node_that_only_seemed_stopped_closes_its_connections(build)
        for check in CHECKS:
            check(servers)
            print("passed:", check.__name__.replace("_", " "), flush=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())
