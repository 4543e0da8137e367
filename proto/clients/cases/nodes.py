"""Real nodes on free ports of this machine, and a wire to one that can be cut."""

import contextlib
import http.client
import itertools
import json
import os
import socket
import subprocess
import threading
import time
from pathlib import Path

CLIENTS = Path(__file__).resolve().parents[1]
# How long anything may take on a machine that runs much else beside.
PATIENCE = 240
SETTINGS = {
    "JOURNEY__RAFT__HEARTBEAT_INTERVAL": "100ms",
    "JOURNEY__RAFT__ELECTION_TIMEOUT_MIN": "500ms",
    "JOURNEY__RAFT__ELECTION_TIMEOUT_MAX": "1s",
    "JOURNEY__DISK__LOW": "3MiB",
    "JOURNEY__DISK__HIGH": "2MiB",
    "JOURNEY__DISK__CRITICAL": "1MiB",
}
# Below those of outgoing connections and of the Rust tests, which would take the port of a node while it is down.
PORTS = range(8_100, 10_000)
# Runs side by side begin far apart.
_n_tried = itertools.count(os.getpid() * 100)


def wait_until(what, look):
    deadline = time.monotonic() + PATIENCE
    while not (seen := look()):
        assert time.monotonic() < deadline, f"waited in vain for {what}"
        time.sleep(0.1)
    return seen


def free_address():
    for _ in PORTS:
        port = PORTS[next(_n_tried) % len(PORTS)]
        with contextlib.suppress(OSError), socket.create_server(("127.0.0.1", port)):
            return f"127.0.0.1:{port}"
    raise OSError("every port is taken")


def command(programs: Path, program):
    """`programs` is a folder of them, or the one executable of the Rust tests that is all."""
    return [programs / program] if programs.is_dir() else [programs, program]


class Node:
    #: The address of the public listener, if the node has one.
    public = ""

    def __init__(self, programs, folder, *arguments, config="", partitions=2):
        folder.mkdir(parents=True, exist_ok=True)
        (folder / "node.toml").write_text(config)
        self.programs, self.folder = programs, folder
        self.address, self.http = free_address(), free_address()
        self.ctl_flags = ["--address", self.address]
        self.arguments = [
            *("--config", folder / "node.toml", "--data-dir", folder / "data", "--partitions", str(partitions)),
            *("--listen", self.address, "--http-listen", self.http, *arguments),
        ]
        self.start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.kill()

    def start(self):
        with open(self.folder / "log", "a") as log:
            line = [*command(self.programs, "journeyd"), "start", *self.arguments]
            self.process = subprocess.Popen(line, stdout=log, stderr=log, env=os.environ | SETTINGS)

    def kill(self):
        self.process.kill()
        self.process.wait()

    def wait_healthy(self):
        def is_healthy():
            assert self.process.poll() is None, (self.folder / "log").read_text()
            # A case may have messages that wait for its worker.
            health = self.run("cluster", "health", "-o", "json")
            report = json.loads(health.stdout or "{}")
            subjects = {finding["subject"] for finding in report.get("findings", [])}
            return health.returncode == 0 or subjects == {"delivery"}

        wait_until("a healthy cluster", is_healthy)

    def run(self, *arguments):
        line = [*command(self.programs, "journeyctl"), *self.ctl_flags, *arguments]
        environment = os.environ | {"XDG_CONFIG_HOME": "/none"}
        return subprocess.run(line, capture_output=True, text=True, timeout=PATIENCE, env=environment)

    def ctl(self, *arguments):
        ran = self.run(*arguments, "--output", "json")
        assert ran.returncode == 0, ran
        return json.loads(ran.stdout)

    def effects(self, what):
        """How many were `handed_over` or `returned` so far; metrics follow within a moment."""
        with contextlib.closing(http.client.HTTPConnection(self.http, timeout=PATIENCE)) as connection:
            connection.request("GET", "/metrics")
            lines = connection.getresponse().read().decode().splitlines()
        return sum(int(line.split()[-1]) for line in lines if line.startswith(f"journey_effects_{what}_total"))

    def publish(self, path):
        self.wait_healthy()
        self.ctl("journey", "publish", path)


class Wire:
    """Passes one node's bytes on. After `mute_after`, the connection that has carried these bytes brings no answers."""

    def __init__(self, to):
        host, port = to.split(":")
        self._to = host, int(port)
        self._server = socket.create_server(("127.0.0.1", 0))
        self._sockets = []
        self._muted = set()
        self.address = f"127.0.0.1:{self._server.getsockname()[1]}"
        self.mute_after = None
        threading.Thread(target=self._accept, daemon=True).start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self._server.shutdown(socket.SHUT_RDWR)
        self._server.close()
        self.cut()

    def mute(self):
        self._muted.update(self._sockets)

    def cut(self):
        while self._sockets:
            with contextlib.suppress(OSError), self._sockets.pop() as end:
                end.shutdown(socket.SHUT_RDWR)

    def _accept(self):
        with contextlib.suppress(OSError):
            while True:
                client, _ = self._server.accept()
                node = socket.create_connection(self._to)
                self._sockets += [client, node]
                for ends in ((client, node), (node, client)):
                    threading.Thread(target=self._pass, args=ends, daemon=True).start()

    def _pass(self, source, target):
        with contextlib.suppress(OSError):
            while data := source.recv(65_536):
                if self.mute_after and self.mute_after in data:
                    self.mute_after = None
                    self._muted.add(target)
                if source not in self._muted:
                    target.sendall(data)
