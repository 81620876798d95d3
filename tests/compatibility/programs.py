# SPDX-License-Identifier: Apache-2.0
"""A program with durable state beside the store of hosts.py."""

import subprocess

from hosts import BUILD, Hosts, HostsTest

COUNTER = """PROGRAM Counter;
CONSTANT Set<Principal> N;
CONSTANT Nat Step;
ROLE Node : N {
  VAR Nat total = 0;
  INPUT push();
  OUTPUT has(Nat total);
  TRANSITION Count WHEN INPUT push() @@{ total <- total + Step; OUTPUT has(total); @@}
}
"""


def submit(hosts: Hosts, program: str, text: str, expected: str, watcher: int = 0) -> None:
    """Gives r0 an input, and waits for an output at the watcher."""
    hosts.parley(0, "submit", "--node", "r0", "--program", program, text)
    words = [str(BUILD / "bin/parley"), "watch", "kv.toml", "--all", "-p", program]
    words = ["timeout", "20", *words, "--node", f"r{watcher}"]
    lines = []
    with subprocess.Popen(words, cwd=hosts.home(watcher), stdout=subprocess.PIPE) as watch:
        for line in watch.stdout or []:
            lines.append(line.decode())
            if expected in lines[-1]:
                return watch.terminate()
    raise AssertionError(f"expected {expected}, found {lines}")


class CounterTest(HostsTest):
    def write_counter(self, step: int, text: str = COUNTER) -> None:
        hosts = self.hosts
        hosts.tables = (
            "[[program]]\nname = 'counter'\nsource = 'counter.mommie'\nstore = 'journal'\n"
            f"constants = {{ N = 'replicas', Step = {step} }}\n"
        )
        hosts.write()
        for index in hosts.members:
            (hosts.home(index) / "counter.mommie").write_text(text)

    def push(self, total: int) -> None:
        self.hosts.expect(0, "GET first", "1")
        submit(self.hosts, "counter", "push()", f"has({total})")
