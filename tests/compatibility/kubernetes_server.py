# SPDX-License-Identifier: Apache-2.0
"""A real kube-apiserver on a store, with kubectl as its client. No kubelet runs, and so no pod."""

import contextlib
import json
import secrets
import subprocess
import threading
import time
from collections.abc import Iterator

from etcd_servers import EtcdStore, find_program
from servers import HOST, make_certificate, wait_until


class ApiServer:
    """It listens on a free loopback port, and ends with the store."""

    def __init__(self, store: EtcdStore) -> None:
        self.store = store
        self.acknowledged: dict[str, int] = {}  # The revision of each ConfigMap that was created.
        self.failures = 0
        port, token = store.reserve_port(), secrets.token_hex()
        make_certificate(store.folder, "api")
        (store.folder / "tokens").write_text(f"{token},admin,1,system:masters\n")
        (store.folder / "kubeconfig").write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "local",
            "clusters": [{"name": "local", "cluster": {
                "server": f"https://{HOST}:{port}", "certificate-authority": "api.pem"}}],
            "users": [{"name": "admin", "user": {"token": token}}],
            "contexts": [{"name": "local", "context": {"cluster": "local", "user": "admin"}}]}))
        self.kubectl = [find_program(store.build, "kubectl"), "--kubeconfig=kubeconfig",
                        "--cache-dir=kubectl-cache"]
        tls = ["--etcd-cafile=node.pem", "--etcd-certfile=client.pem", "--etcd-keyfile=client.key"]
        process = store.spawn(
            "apiserver", find_program(store.build, "kube-apiserver"),
            f"--etcd-servers={store.urls()}", *(tls if store.has_tls else []),
            f"--bind-address={HOST}", f"--advertise-address={HOST}", f"--secure-port={port}",
            "--permit-address-sharing", "--endpoint-reconciler-type=none",
            "--tls-cert-file=api.pem", "--tls-private-key-file=api.key",
            "--token-auth-file=tokens", "--authorization-mode=RBAC",
            "--service-cluster-ip-range=10.0.0.0/24", "--service-account-issuer=parley",
            "--service-account-key-file=api.pem", "--service-account-signing-key-file=api.key",
            "--shutdown-watch-termination-grace-period=1s")

        def is_ready() -> bool:
            if process.poll() is not None:
                raise RuntimeError(store.log("apiserver")[-2500:])
            time.sleep(0.5)  # Each attempt starts a large program.
            return all(self.run("get", "--raw", path).returncode == 0
                       for path in ("/readyz", "/api/v1/namespaces/default"))

        wait_until("kube-apiserver is ready", is_ready, 300)

    def run(self, *words: str) -> subprocess.CompletedProcess[str]:
        return self.store.run(*self.kubectl, *words)

    def config_maps(self) -> dict[str, int]:
        """The revision of each, from a list in pages."""
        listed = json.loads(self.run("get", "configmaps", "--chunk-size=7", "-o", "json").stdout)
        return {each["metadata"]["name"]: int(each["metadata"]["resourceVersion"])
                for each in listed["items"]}

    @contextlib.contextmanager
    def writing(self) -> Iterator[None]:
        """Keeps creating ConfigMaps with kubectl, and watches them."""
        self.store.spawn("watch", *self.kubectl, "get", "configmaps", "--watch", "-o", "name")
        stop = threading.Event()

        def write() -> None:
            while not stop.is_set():
                name = f"map-{len(self.acknowledged) + self.failures}"
                done = self.run("create", "configmap", name, f"--from-literal=name={name}",
                                "-o", "jsonpath={.metadata.resourceVersion}")
                if done.returncode == 0:
                    self.acknowledged[name] = int(done.stdout)
                else:
                    self.failures += 1

        writer = threading.Thread(target=write)
        writer.start()
        try:
            yield
        finally:
            stop.set()
            writer.join()

    def await_writes(self, count: int = 10) -> None:
        wanted = len(self.acknowledged) + count
        wait_until("kubectl writes", lambda: len(self.acknowledged) >= wanted)

    def faults(self) -> list[str]:
        """What is wrong with the data or the watch, once `writing` has ended."""
        stored = self.config_maps()

        def watched() -> list[str]:
            return self.store.log("watch").replace("configmap/", "").splitlines()

        with contextlib.suppress(TimeoutError):
            wait_until("the watch has caught up", lambda: len(watched()) >= len(stored), 60)
        found = [f"{name} was acknowledged at revision {revision}, but has {stored.get(name)}"
                 for name, revision in self.acknowledged.items() if stored.get(name) != revision]
        if watched() != sorted(stored, key=stored.__getitem__):
            found.append(f"the watch has shown {watched()}, but the store has {stored}")
        return found
