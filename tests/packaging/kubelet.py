# SPDX-License-Identifier: Apache-2.0
"""Stands in for the scheduler, the kubelet and the DNS of the test cluster in chart.sh.

Usage: kubelet.py WORK IMAGE=BUILD_FOLDER...

It runs the pods of the namespace "store" on the bridge "pods", and reports their status. As in a
real cluster, each pod gets a new address, pods see a changed ConfigMap or Secret at different
times, and a terminating pod sees no change at all. It runs only the readiness probe. It leaves
the pods that the file WORK/unschedulable lists pending. A Service of a single pod becomes a second
address of that pod, and no other Service works.
"""

import http.client
import itertools
import json
import ssl
import sys
import time
from pathlib import Path

from pod_sandbox import Json, Sandbox, ip

PODS = "/api/v1/namespaces/store/pods"
# A real kubelet takes a minute or more.
VOLUME_PERIOD_SECONDS = 4


class Kubelet:
    def __init__(self, work: Path, images: dict[str, Path]) -> None:
        self.work = work
        self.images = images
        self.token = (work / "tokens.csv").read_text().split(",")[0]
        trust = ssl.create_default_context(cafile=work / "certificates/apiserver.crt")
        self.server = http.client.HTTPSConnection("127.0.0.1", 6443, context=trust)
        self.addresses = (f"192.0.2.{host}" for host in itertools.cycle(range(2, 255)))
        self.sandboxes: dict[str, Sandbox] = {}
        self.volumes_due: dict[str, float] = {}
        self.reported: dict[str, Json] = {}
        self.routed: set[tuple[str, str]] = set()
        self.hosts = ""

    def request(self, method: str, path: str, body: Json | None = None) -> Json:
        kind = "merge-patch+json" if method == "PATCH" else "json"
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": f"application/{kind}"}
        self.server.request(method, path, json.dumps(body) if body else None, headers)
        response = self.server.getresponse()
        answer: Json = json.load(response)
        if response.status >= 400:
            print(method, path, answer.get("message"), flush=True)
        return answer

    def sources(self) -> dict[tuple[str, str], Json]:
        return {
            (kind, item["metadata"]["name"]): item
            for kind, path in (("configMap", "configmaps"), ("secret", "secrets"))
            for item in self.request(
                "GET", f"/api/v1/namespaces/store/{path}?labelSelector=owner!=helm"
            )["items"]
        }

    def admit(self, pod: Json) -> None:
        name = pod["metadata"]["name"]
        # Only a pod on a node is deleted gracefully.
        node = "clients" if "parley/proxies" in pod["metadata"].get("labels", {}) else name
        binding = {"metadata": {"name": name}, "target": {"kind": "Node", "name": node}}
        self.request("POST", f"{PODS}/{name}/binding", binding)
        sandbox = Sandbox(pod, self.work, next(self.addresses), self.images)
        self.sandboxes[pod["metadata"]["uid"]] = sandbox

    def route_services(self) -> str:
        """Returns their lines of the hosts file."""
        lines = ""
        for service in self.request("GET", "/api/v1/namespaces/store/services")["items"]:
            pod = service["spec"]["selector"].get("statefulset.kubernetes.io/pod-name")
            address = service["spec"]["clusterIP"]
            lines += f"{address} {service['metadata']['name']}.store.svc\n" if pod else ""
            for uid, sandbox in self.sandboxes.items():
                if sandbox.name == pod and (uid, address) not in self.routed:
                    ip(f"-n {pod} address add {address}/32 dev eth0")
                    self.routed.add((uid, address))
        return lines

    def publish_names(self) -> None:
        hosts = "127.0.0.1 localhost\n" + self.route_services() + "".join(
            f"{each.address} {each.name}.{each.spec.get('subdomain')}.store.svc {each.name}\n"
            for each in self.sandboxes.values()
        )
        if hosts == self.hosts:
            return
        self.hosts = hosts
        # The file is mounted, so it is overwritten in place, and is never empty.
        with open(self.work / "hosts", "r+") as file:
            file.write(hosts.ljust(4096))

    def report(self, uid: str, sandbox: Sandbox) -> None:
        containers = [
            {
                "name": each["name"],
                "image": each["image"],
                "imageID": "",
                "ready": sandbox.is_ready(each),
                "restartCount": sandbox.restarts.get(each["name"], 0),
            }
            for each in sandbox.spec["containers"]
        ]
        status: Json = {"phase": sandbox.phase(), "containerStatuses": containers}
        if self.reported.get(uid) == status:
            return
        self.reported[uid] = status
        ready = {
            "type": "Ready",
            "status": str(all(each["ready"] for each in containers)),
            "lastTransitionTime": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime()),
        }
        patch = {"metadata": {"uid": uid}, "status": status | {"conditions": [ready]}}
        self.request("PATCH", f"{PODS}/{sandbox.name}/status", patch)

    def follow(self, uid: str, sandbox: Sandbox, pod: Json | None) -> None:
        grace = 0 if pod is None else pod["metadata"].get("deletionGracePeriodSeconds")
        if grace is not None:
            if sandbox.terminate(grace):
                self.sandboxes.pop(uid).remove()
                options = {"gracePeriodSeconds": 0, "preconditions": {"uid": uid}}
                self.request("DELETE", f"{PODS}/{sandbox.name}", options)
            return
        if time.monotonic() >= self.volumes_due.get(uid, 0):
            if not sandbox.update_volumes(self.sources()):
                return
            offset = len(self.volumes_due) % 3
            self.volumes_due[uid] = time.monotonic() + VOLUME_PERIOD_SECONDS + offset / 2
        sandbox.run()
        self.report(uid, sandbox)

    def synchronize(self) -> None:
        pods = {pod["metadata"]["uid"]: pod for pod in self.request("GET", PODS)["items"]}
        names = [each.name for each in self.sandboxes.values()]
        names += (self.work / "unschedulable").read_text().split()
        for pod in pods.values():
            if pod["metadata"]["name"] not in names and "deletionTimestamp" not in pod["metadata"]:
                self.admit(pod)
        self.publish_names()
        for uid, sandbox in list(self.sandboxes.items()):
            self.follow(uid, sandbox, pods.get(uid))


def main() -> None:
    images = {name: Path(folder) for name, folder in (each.split("=") for each in sys.argv[2:])}
    kubelet = Kubelet(Path(sys.argv[1]), images)
    while True:
        kubelet.synchronize()
        time.sleep(0.5)


if __name__ == "__main__":
    main()
