# SPDX-License-Identifier: Apache-2.0
"""Ordered multicast on the Redis ports of three nodes, which hierarchy.py runs.

The guide's page runs ten nodes. This checks the commands, their errors, users, and the cursors of
both ports and the output `reset` through restarts.
"""

import contextlib
import json
import re
import socket
import subprocess
import urllib.request
from collections.abc import Iterator
from typing import Any, BinaryIO

from hosts import BUILD, ROOT
from servers import HOST, Reply, Servers, ask, read_reply, running, wait_until

HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))
READ = "PARLEY.READ multicast"
SEND = "PARLEY.CALL multicast send"
STORE = "[[object]]\nname = 'kv'\ntype = 'kv'\nmembers = ['c1', 'c2', 'c3']\n"
STORE += "backend = 'multi_paxos'\nstore = 'journal'\n"

REFUSALS = [
    ("PARLEY.CALL multicast shout x", "-BADCALL expected an input: "),
    ("PARLEY.CALL multicast send", "-BADCALL send: expected 1 argument"),
    ("PARLEY.CALL ID me 1 multicast send x", "-NOID "),
    ("PARLEY.CALL group Cleanup", "-NOTSERVED 'group' is not listed in [resp] serve"),
    ("PARLEY.USE multicast", "-ERR 'multicast' is a program"),
    ("PARLEY.READ group 0", "-NOTSERVED 'group' is not listed in [resp] serve; expected kv, mul"),
    ("PARLEY.READ kv 0", "-ERR 'kv' is not a program"),
    (READ, "-ERR wrong number of arguments"),
    (f"{READ} -1", "-ERR CURSOR: expected"),
    (f"{READ} 0 COUNT 0", "-ERR COUNT: expected"),
    (f"{READ} 0 BLOCK soon", "-ERR BLOCK: expected"),
    (f"{READ} 0 BLOCK", "-ERR syntax error"),
    (f"{READ} 7", "-MISSED the node has restarted"),
    (f"{READ} 9223372036854775807 BLOCK 9223372036854775807", "-MISSED the node has restarted"),
]
RIGHTS = [
    ("+@all ~other", f"{SEND} x", "-NOPERM"),
    ("+@all %R~object:multicast", f"{SEND} x", "-NOPERM"),
    ("+@read ~object:multicast", f"{SEND} x", "-NOPERM"),
    ("+parley.call ~object:multicast", f"{SEND} allowed", "OK"),
    ("+@all ~other", f"{READ} 0", "-NOPERM"),
    ("+@write ~object:multicast", f"{READ} 0", "-NOPERM"),
    ("+@all %W~object:multicast", f"{READ} 0", "-NOPERM"),
    ("+@read %R~object:multicast", f"{READ} 0", "['"),
    ("+parley.read %R~object:multicast", f"{READ} 0", "['"),
]


class Members(Servers):
    def __init__(self) -> None:
        super().__init__(3)
        self.http_ports = [self.reserve_port() for _ in self.ports]
        self.file = self.folder / "members.toml"
        text = "schema = 1\ndeployment = { name = 'members', data_dir = 'data' }\n"
        text += "resp = { object = 'kv', serve = ['multicast'], request_timeout = '25s' }\n"
        text += "[principals]\n"
        for index, port in enumerate(self.ports):
            text += f"c{index + 1} = {{ address = '{HOST}:{self.reserve_port()}', "
            text += f"resp = '{HOST}:{port}', metrics = '{HOST}:{self.http_ports[index]}' }}\n"
        example = (ROOT / "configs/ordered_multicast.toml").read_text()
        text += STORE + "".join(example.partition("[[authentication]]")[1:])
        self.file.write_text(text.replace("../apps", str(ROOT / "apps")))
        keys = [str(BUILD / "bin/parley_node"), "keys", "gen", str(self.file)]
        subprocess.run(keys, check=True, capture_output=True)

    def command(self, index: int) -> list[str]:
        return [str(BUILD / "bin/parley_node"), "run", str(self.file), "--node", f"c{index + 1}"]

    def is_ready(self, index: int) -> bool:
        return "joined" in str(ask(self.ports[index], f"{READ} 0")) and super().is_ready(index)

    def passes_readyz(self, index: int) -> bool:
        try:
            with HTTP.open(f"http://{HOST}:{self.http_ports[index]}/readyz", timeout=60):
                return True
        except OSError:
            return False

    def events(self, index: int, query: str) -> Any:
        url = f"http://{HOST}:{self.http_ports[index]}/programs/multicast/events?{query}"
        with HTTP.open(url, timeout=60) as answer:
            return json.load(answer)


class Client:
    def __init__(self, stream: BinaryIO) -> None:
        self.stream = stream

    def write(self, command: str) -> None:
        words = [word.encode() for word in command.split(" ")]
        self.stream.write(b"*%d\r\n" % len(words))
        self.stream.write(b"".join(b"$%d\r\n%s\r\n" % (len(word), word) for word in words))
        self.stream.flush()

    def say(self, command: str) -> Any:
        self.write(command)
        return read_reply(self.stream)

    def outputs_until(self, cursor: str, message: str) -> tuple[str, list[list[str]]]:
        found: list[list[str]] = []
        while not any(output[-1] == message for output in found):
            cursor, page = self.say(f"{READ} {cursor} BLOCK 0")
            found += page
        return cursor, found


@contextlib.contextmanager
def connected(port: int) -> Iterator[Client]:
    with socket.create_connection((HOST, port), timeout=60) as link, link.makefile("rwb") as stream:
        yield Client(stream)  # type: ignore[arg-type]


def expect(reply: Reply, start: str) -> None:
    assert str(reply).startswith(start), (start, reply)


def blocked_id(port: int) -> str | None:
    clients = str(ask(port, "CLIENT LIST"))
    found = re.search(r"^id=(\d+) .* flags=b .*cmd=parley.read", clients, re.M)
    return found[1] if found else None


def counts_blocked(port: int, count: int) -> bool:
    return bool(re.search(rf"blocked_clients:{count}\b", str(ask(port, "INFO clients"))))


def block(client: Client, port: int) -> None:
    client.write(f"{READ} $ BLOCK 0")
    wait_until("the reader is blocked", lambda: blocked_id(port))


def check_commands(members: Members) -> None:
    port = members.ports[0]
    with connected(port) as client:
        for command, error in REFUSALS:
            expect(client.say(command), error)
        expect(client.say(f"{SEND} {'x' * 65_537}"), "-BADCALL expected a message of at most 65536")
        expect(client.say(f"{SEND} {'x' * 2**20}"), "-BADCALL expected an input of at most")
        start, nothing = client.say(f"{READ} $ BLOCK 10")
        assert nothing == [], nothing
        expect(ask(members.ports[1], f"{READ} {start}"), "-MISSED")
        for message in ['a\0\r\n"', "b"]:
            expect(client.say(f"{SEND} {message}"), "OK")
        delivered = [["deliver", "c1", "1", 'a\0\r\n"'], ["deliver", "c1", "2", "b"]]
        end, found = client.outputs_until(start, "b")
        assert found == delivered, found
        middle, first = client.say(f"{READ} {start} COUNT 1")
        assert [first, client.say(f"{READ} {middle}")] == [delivered[:1], [end, delivered[1:]]]
        block(client, port)
        assert counts_blocked(port, 1)
        expect(ask(port, f"CLIENT UNBLOCK {blocked_id(port)}"), "1")
        assert read_reply(client.stream) == [end, []]
        block(client, port)
    wait_until("the closed reader is gone", lambda: not blocked_id(port))
    assert counts_blocked(port, 0)


def check_users(members: Members) -> None:
    port = members.ports[0]

    def grant(rules: str) -> None:
        command = f"ACL SETUSER u reset on nopass {rules}"
        # The rule for PARLEY.READ needs the latest cluster version.
        wait_until(command, lambda: ask(port, command) == "OK")

    with connected(port) as client:
        grant("-@all")
        expect(client.say("AUTH u any"), "OK")
        for rules, command, start in RIGHTS:
            grant(rules)
            expect(client.say(command), start)
            verdict = "This user has no permissions" if start == "-NOPERM" else "OK"
            expect(ask(port, f"ACL DRYRUN u {command}"), verdict)
        client.outputs_until("0", "allowed")
        block(client, port)
        expect(ask(port, "ACL SETUSER witness on nopass"), "OK")
        with connected(port) as witness:
            expect(witness.say("AUTH witness any"), "OK")
            grant("-@all")
            # The port learns of changed users in their order, and disconnects a deleted one.
            expect(ask(port, "ACL DELUSER witness"), "1")
            assert witness.stream.read() == b""
        expect(ask(port, f"{SEND} secret"), "OK")
        expect(read_reply(client.stream), "-NOPERM")


def check_restart(members: Members) -> None:
    """The new process gets more outputs than the old one, so a count cannot tell them apart."""
    port = members.ports[2]
    with connected(port) as client:
        expect(client.say(f"{SEND} old"), "OK")
        cursor, old = client.outputs_until("0", "old")
        answer = members.events(2, "after=0")
        assert answer["next"] == len(answer["events"]) and "dropped" not in answer, answer
        block(client, port)
        members.processes[2].terminate()
        expect(read_reply(client.stream), "-CLUSTERDOWN the node is stopping")
    members.kill(2)
    members.start(2)
    with connected(port) as client:
        new = [f"new{number}" for number in range(len(old) + 1)]
        for message in new:
            expect(client.say(f"{SEND} {message}"), "OK")
        _, found = client.outputs_until("0", new[-1])
        assert [output[-1] for output in found[-len(new):]] == new, found
        expect(client.say(f"{READ} {cursor}"), "-MISSED the node has restarted")
    answer = members.events(2, f"after={answer['next']}&start={answer['start']}")
    assert (answer["restarted"], answer["dropped"], len(answer["events"])) == (True, 1, len(found))


def check_reset(members: Members) -> None:
    """A node reports a loss of the group's state once, and not again at its next start."""
    def resets(index: int) -> int:
        with connected(members.ports[index]) as client:
            return sum(output[0] == "reset" for output in client.say(f"{READ} 0")[1])

    for index in range(3):
        members.kill(index)
    members.start(0, 1, 2)
    assert all(resets(index) > 0 for index in range(3))
    # Until the Oracle has recorded the others as full members, a restart could be another loss.
    wait_until("all nodes are ready", lambda: all(map(members.passes_readyz, range(3))))
    members.kill(1)  # This node has never sent a message.
    members.start(1)
    assert resets(1) == 0


def check_served_programs() -> None:
    members = Members()
    with running(members):
        check_commands(members)
        check_users(members)
        check_restart(members)
        check_reset(members)
    print("the Redis port serves multicast")
