# SPDX-License-Identifier: Apache-2.0
"""Runs an unmodified kube-apiserver on the store.

Usage: etcd_kubernetes.py BUILD [ARGUMENTS OF UNITTEST]
"""

from etcd_case import EtcdStoreTest, run_tests_with
from kubernetes_demo import demonstrate
from kubernetes_server import ApiServer


class KubernetesTest(EtcdStoreTest):
    def test_the_demo_loses_nothing_in_a_failover_and_two_handovers(self) -> None:
        self.assertEqual(demonstrate(self.store), [])

    def test_it_logs_in_with_a_certificate_at_the_gateway_of_a_byzantine_store(self) -> None:
        store = self.store
        store.begin("--backend", "pbft")
        store.demand_certificates()
        server = ApiServer(store)
        with server.writing():
            server.await_writes()
            store.kill_node("r1")  # It leads a new cluster.
            server.await_writes()
        self.assertEqual(server.faults(), [])


if __name__ == "__main__":
    run_tests_with("kube-apiserver", "kubectl")
