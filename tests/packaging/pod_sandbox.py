# SPDX-License-Identifier: Apache-2.0
"""Runs the containers of one pod as processes, in a network namespace and a read-only root.

The root has this machine's /usr, and a build folder in place of the image. The pod's user,
commands, variables and volumes are those of its specification. Resource limits, seccomp and
SELinux are not applied.
"""

import base64
import http.client
import os
import re
import shlex
import shutil
import signal
import subprocess
import time
from pathlib import Path
from typing import Any

Json = dict[str, Any]


def ip(arguments: str) -> None:
    subprocess.run(["ip", *arguments.split()], check=True)


def project(folder: Path, source: Json, mode: int, group: int) -> None:
    """Like the kubelet, replaces the files of a ConfigMap or Secret through the link ..data."""
    version = folder / f"..{source['metadata']['resourceVersion']}"
    if version.exists():
        return
    version.mkdir()
    is_secret = "type" in source
    for name, text in source["data"].items():
        (version / name).write_bytes(base64.b64decode(text) if is_secret else text.encode())
        os.chown(version / name, 0, group)
        (version / name).chmod(mode)
    (folder / "..next").symlink_to(version.name)
    (folder / "..next").replace(folder / "..data")
    for name in source["data"]:
        if not (folder / name).is_symlink():
            (folder / name).symlink_to(f"..data/{name}")
    for entry in folder.iterdir():
        if entry.is_symlink() and not entry.exists():
            entry.unlink()
        elif not entry.is_symlink() and entry != version:
            shutil.rmtree(entry)


class Sandbox:
    def __init__(self, pod: Json, work: Path, address: str, images: dict[str, Path]) -> None:
        self.name: str = pod["metadata"]["name"]
        self.link = self.name[-15:].lstrip("-")  # Linux allows no longer names.
        self.spec: Json = pod["spec"]
        self.address = address
        self.work = work
        self.images = images
        self.folder = work / "pods" / pod["metadata"]["uid"]
        self.group: int = self.spec["securityContext"]["fsGroup"]
        self.pending: list[Json] = list(self.spec.get("initContainers", []))
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self.restarts: dict[str, int] = {}
        self.restart_at: dict[str, float] = {}
        self.kill_at: float | None = None
        ip(f"netns add {self.name}")
        ip(f"link add {self.link} type veth peer name eth0 netns {self.name}")
        ip(f"link set {self.link} master pods up")
        ip(f"-n {self.name} address add {address}/24 dev eth0")
        ip(f"-n {self.name} link set eth0 up")
        ip(f"-n {self.name} link set lo up")
        ip(f"-n {self.name} route add default dev eth0")  # For the addresses of Services.

    def volume(self, name: str) -> Path:
        volume = next(each for each in self.spec["volumes"] if each["name"] == name)
        claim = volume.get("persistentVolumeClaim")
        folder = self.work / "claims" / claim["claimName"] if claim else self.folder / name
        if not folder.exists():
            folder.mkdir(parents=True)
            os.chown(folder, 0, self.group)
            folder.chmod(0o2775)
        return Path(folder)

    def update_volumes(self, sources: dict[tuple[str, str], Json]) -> bool:
        """Returns false if a ConfigMap or Secret is missing, or one of the listed keys."""
        for volume in self.spec["volumes"]:
            for kind, key in ("configMap", "name"), ("secret", "secretName"):
                if kind not in volume:
                    continue
                source = sources.get((kind, volume[kind][key]))
                if source is None:
                    return False
                if items := volume[kind].get("items"):
                    if any(each["key"] not in source["data"] for each in items):
                        return False
                    files = {each["path"]: source["data"][each["key"]] for each in items}
                    source = {**source, "data": files}
                mode = volume[kind]["defaultMode"]
                project(self.volume(volume["name"]), source, mode, self.group)
        return True

    def start(self, container: Json) -> None:
        build = self.images[container["image"]]
        root = self.folder / f"root-{container['name']}"
        if not root.exists():
            (root / "image").mkdir(parents=True)
            for name in "bin", "lib", "lib64":
                (root / name).symlink_to(f"usr/{name}")
            program = "parley" if (build / "bin/parley").exists() else "parley_node"
            (root / "image/parley").symlink_to(build / "bin" / program)
        mounts = [(Path(path), path, "ro") for path in ("/usr", "/etc/alternatives", str(build))]
        mounts += [(self.work / "hosts", "/etc/hosts", "ro")]
        mounts += [(Path(path), path, "rw") for path in ("/proc", "/dev/null", "/dev/urandom")]
        mounts += [
            (self.volume(each["name"]), each["mountPath"], "ro" if each.get("readOnly") else "rw")
            for each in container["volumeMounts"]
        ]
        commands = [["mount", "--bind", "-o", "ro", str(root), str(root)]]
        for source, path, mode in mounts:
            target = root / path.lstrip("/")
            target.parent.mkdir(parents=True, exist_ok=True)
            target.mkdir(exist_ok=True) if source.is_dir() else target.touch()
            commands.append(["mount", "--bind", "-o", mode, str(source), str(target)])
        # The charts refer to no field but the pod's name.
        variables = {one["name"]: one.get("value", self.name) for one in container.get("env", [])}
        words = [
            re.sub(r"\$\((\w+)\)", lambda found: variables.get(found[1], found[0]), word)
            for word in container["command"]
        ]
        user = f"--userspec={self.spec['securityContext']['runAsUser']}:{self.group}"
        settings = [f"{name}={value}" for name, value in variables.items()]
        commands.append(
            ["exec", "chroot", user, str(root), "env", "-i", "PATH=/image:/usr/bin:/usr/sbin"]
            + settings
            + words
        )
        script = " && ".join(map(shlex.join, commands))
        with open(self.work / "logs" / self.name, "ab") as log:
            self.processes[container["name"]] = subprocess.Popen(
                ["nsenter", f"--net=/run/netns/{self.name}", "unshare", "-m", "sh", "-c", script],
                stdout=log,
                stderr=log,
                start_new_session=True,
            )

    def keep_running(self, container: Json) -> None:
        name = container["name"]
        if name not in self.processes:
            return self.start(container)
        if self.processes[name].poll() is None or self.spec["restartPolicy"] == "Never":
            return
        if time.monotonic() >= self.restart_at.setdefault(name, time.monotonic() + 2):
            del self.restart_at[name]
            self.restarts[name] = self.restarts.get(name, 0) + 1
            self.start(container)

    def run(self) -> None:
        if self.pending:
            process = self.processes.get(self.pending[0]["name"])
            if process is None or process.poll() != 0:
                return self.keep_running(self.pending[0])
            self.pending.pop(0)
        for container in [] if self.pending else self.spec["containers"]:
            self.keep_running(container)

    def phase(self) -> str:
        if self.pending or not self.processes:
            return "Pending"
        codes = [process.poll() for process in self.processes.values()]
        if self.spec["restartPolicy"] != "Never" or None in codes:
            return "Running"
        return "Failed" if any(codes) else "Succeeded"

    def is_ready(self, container: Json) -> bool:
        process = self.processes.get(container["name"])
        if process is None or process.poll() is not None:
            return False
        if command := container.get("readinessProbe", {}).get("exec", {}).get("command"):
            inside = ["nsenter", "-t", str(process.pid), "--mount", "--root", *command]
            return subprocess.run(inside, stderr=subprocess.DEVNULL).returncode == 0
        probe = container.get("readinessProbe", {}).get("httpGet")
        if probe is None:
            return True
        port = next(each for each in container["ports"] if each["name"] == probe["port"])
        connection = http.client.HTTPConnection(self.address, port["containerPort"], timeout=0.5)
        try:
            connection.request("GET", probe["path"])
            return connection.getresponse().status == 200
        except (OSError, http.client.HTTPException):
            return False
        finally:
            connection.close()

    def terminate(self, grace_seconds: int) -> bool:
        """Sends SIGTERM, and SIGKILL after the grace period. Returns whether all have ended."""
        running = [process for process in self.processes.values() if process.poll() is None]
        if self.kill_at is None:
            self.kill_at = time.monotonic() + grace_seconds
            for process in running:
                process.terminate()
        if time.monotonic() >= self.kill_at:
            for process in running:
                os.killpg(process.pid, signal.SIGKILL)
        return not running

    def remove(self) -> None:
        ip(f"link delete {self.link}")
        ip(f"netns delete {self.name}")
        shutil.rmtree(self.folder, ignore_errors=True)
