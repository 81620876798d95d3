# SPDX-License-Identifier: Apache-2.0
"""`./dev demo kubernetes`: kubectl keeps writing while the store loses its leader and its backend.

Usage: kubernetes_demo.py BUILD
"""

import contextlib
import signal
import sys
from pathlib import Path

from etcd_servers import EtcdStore, find_program
from kubernetes_server import ApiServer


def demonstrate(store: EtcdStore) -> list[str]:
    """Returns what went wrong."""
    print("Starting three nodes with `parley start --api etcd`.")
    store.begin("--nodes", "3")
    print(f"Starting kube-apiserver with --etcd-servers={store.urls()}.")
    server = ApiServer(store)
    print(server.run("get", "namespaces").stdout)

    def report(event: str) -> None:
        server.await_writes()
        print(f"  {event}, and kubectl has created {len(server.acknowledged)} ConfigMaps.")

    with server.writing():
        leader = store.leading_node()
        report(f"{leader} leads on multi_paxos")
        print(f"Killing {leader} with SIGKILL.")
        store.kill_node(leader)
        report(f"{store.leading_node()} leads now")
        store.restart_node(leader)
        store.wait_until_healthy()
        report(f"{leader} is back")
        for backend in ("raft", "proved_paxos"):
            print(f'Setting backend = "{backend}" with `parley apply`.')
            store.hand_over(backend)
            report(f"The store runs on {backend}")
    print(f"\n{len(server.acknowledged)} commands succeeded, and {server.failures} failed.")
    return server.faults()


def main() -> None:
    build = Path(sys.argv[1])
    for name in ("kube-apiserver", "kubectl"):
        if not find_program(build, name):
            sys.exit(f"the demo needs {name}; put it on the PATH, or install micromamba")
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # Unwinds, and stops the servers.
    with contextlib.closing(EtcdStore(build)) as store:
        if faults := demonstrate(store):
            sys.exit("\n".join([store.last_lines(), *faults]))
    print("Every acknowledged ConfigMap exists, and a watch has shown each once and in order.")


if __name__ == "__main__":
    main()
