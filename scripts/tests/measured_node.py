"""Runs real nodes on loopback addresses, and measures their memory, processor time and response times."""

import contextlib
import http.client
import json
import os
import random
import re
import signal
import socket
import subprocess
import threading
import time
from pathlib import Path
from typing import Any

POLL_SECONDS = 0.5
# The metrics cost the node much more than the status, and they remember the longest task for minutes.
METRICS_SECONDS = 4
PAUSE_SECONDS = 2
ANSWER_SECONDS_MAX = 30
START_SECONDS_MAX = 120
COLLECTOR_THREADS = ("VM Thread", "GC Thread", "G1 ")


class Failure(Exception):
    """The nodes have not behaved as expected."""


def free_ports(count: int) -> list[int]:
    """Returns unused ports below the ephemeral range, so that no outgoing connection takes the port of a stopped node."""
    port = int(os.environ.get("TEST_PORT") or random.randrange(20_000, 30_000))
    ports: list[int] = []
    while len(ports) < count:
        with contextlib.suppress(OSError), socket.create_server(("127.0.0.1", port)):
            ports.append(port)
        port += 1
    return ports


class Node:
    """A node, and a thread that polls it while it runs. The measurements include all starts of the node."""

    def __init__(self, program: str, home: Path, name: str, peers: str, port: int, collect_every: float) -> None:
        self.program, self.home, self.name, self.peers, self.port = program, home, name, peers, port
        self.collect_every = collect_every
        self.folder = home / name
        self.log = home / f"{name}.log"
        self.process: subprocess.Popen[bytes] | None = None
        self.status: dict[str, Any] = {}
        self.is_slow = False
        self.was_paused = False
        self.longest_task = 0.0
        self.slowest_status = 0.0
        self.peak_rss_mb = 0
        self.processor_seconds = 0.0
        self.collector_seconds = 0.0
        self._counted = (0.0, 0.0)
        self._metrics_read = 0.0
        self._problem = ""
        self._stopping = threading.Event()
        self._poller = threading.Thread()

    def start(self) -> None:
        self.folder.mkdir(exist_ok=True)
        options = f"{os.environ.get('LOCKSTEP_JAVA_OPTS', '')} -Xlog:gc:file={self.name}-%p.gc"
        if self.collect_every:
            # By default, a full collection may leave some garbage in place, which would count as live.
            options += " -XX:+StartAttachListener -XX:MarkSweepDeadRatio=0"
        with self.log.open("ab") as log:
            self.process = subprocess.Popen(
                [self.program, "node", "--id", self.name, "--folder", str(self.folder), "--peers", self.peers,
                 "--http", f"127.0.0.1:{self.port}", "--stop-at-end-of-input"],
                cwd=self.home, env={**os.environ, "LOCKSTEP_JAVA_OPTS": options},
                stdin=subprocess.PIPE, stdout=log, stderr=log)
        self.status, self._counted = {}, (0.0, 0.0)
        self._stopping.clear()
        self._poller = threading.Thread(target=self._poll, args=(self.process,), daemon=True)
        self._poller.start()

    def stop_polling(self) -> None:
        self._stopping.set()
        self._poller.join()

    def stop(self, how: signal.Signals = signal.SIGTERM) -> None:
        if self.process:
            self.stop_polling()
            self.process.send_signal(how)
            self.process.communicate(timeout=START_SECONDS_MAX)
            Path(f"/tmp/.java_pid{self.process.pid}").unlink(missing_ok=True)
            self.process = None

    def check(self) -> None:
        """Raises a Failure if the node has exited or has not answered."""
        if self.process and self.process.poll() is not None:
            last_lines = " / ".join(self.log.read_text(errors="replace").splitlines()[-2:])
            raise Failure(f"{self.name} exited with status {self.process.returncode}: {last_lines}")
        if self._problem:
            raise Failure(f"{self.name} did not answer: {self._problem}")

    def command(self, *words: str) -> None:
        ended = subprocess.run([self.program, *words, "--api", f"127.0.0.1:{self.port}"], cwd=self.home, text=True,
                               env={**os.environ, "LOCKSTEP_JAVA_OPTS": ""}, capture_output=True)
        if ended.returncode:
            raise Failure(f"`{' '.join(words)}` exited with status {ended.returncode}: {(ended.stdout + ended.stderr)[:1000]}")

    def peak_live_mb(self) -> int:
        """Returns the most memory that was in use after a full collection."""
        logs = "".join(log.read_text() for log in self.home.glob(f"{self.name}-*.gc"))
        return max(map(int, re.findall(r"Pause Full .*->(\d+)M", logs)), default=0)

    def memory_mb(self, field: str) -> int:
        """Returns a field of /proc/PID/status, such as VmRSS."""
        assert self.process
        found = re.search(rf"{field}:\s+(\d+)", Path(f"/proc/{self.process.pid}/status").read_text())
        return int(found[1]) // 1024 if found else 0

    def _get(self, path: str) -> str:
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port, timeout=ANSWER_SECONDS_MAX)) as api:
            api.request("GET", path)
            response = api.getresponse()
            body = response.read().decode()
        if response.status != 200:
            raise http.client.HTTPException(f"{path} returned {response.status}: {body[:200]}")
        return body

    def _poll(self, process: "subprocess.Popen[bytes]") -> None:
        started = collected = time.monotonic()
        while not self._stopping.wait(POLL_SECONDS):
            try:
                self._sample(process.pid)
                if self.collect_every and time.monotonic() - collected > self.collect_every:
                    self._force_collection(process.pid)
                    collected = time.monotonic()
            except (OSError, http.client.HTTPException) as problem:
                if self.status or time.monotonic() - started > START_SECONDS_MAX:
                    # If the node is exiting, its exit status is the more useful message.
                    self._stopping.wait(1)
                    self._problem = repr(problem)
                    return
            if self.is_slow:
                self.was_paused = True
                process.send_signal(signal.SIGSTOP)
                self._stopping.wait(PAUSE_SECONDS)
                process.send_signal(signal.SIGCONT)

    def _sample(self, pid: int) -> None:
        asked = time.monotonic()
        self.status = json.loads(self._get("/v1/status"))
        self.slowest_status = max(self.slowest_status, time.monotonic() - asked)
        if asked - self._metrics_read >= METRICS_SECONDS:
            self._metrics_read = asked
            for seconds in re.findall(r"^lockstep_loop_longest_task_seconds\S* (\S+)", self._get("/metrics"), re.MULTILINE):
                self.longest_task = max(self.longest_task, float(seconds))
        self.peak_rss_mb = max(self.peak_rss_mb, self.memory_mb("VmHWM"))
        processor, collector = processor_seconds(pid), collector_seconds(pid)
        self.processor_seconds += processor - self._counted[0]
        self.collector_seconds += collector - self._counted[1]
        self._counted = (processor, collector)

    def _force_collection(self, pid: int) -> None:
        """Does the same as `jcmd PID GC.run` without starting another JVM, and excludes the cost from the measurements."""
        before = collector_seconds(pid)
        with socket.socket(socket.AF_UNIX) as jvm:
            jvm.settimeout(ANSWER_SECONDS_MAX)
            jvm.connect(f"/tmp/.java_pid{pid}")
            jvm.sendall(b"1\0jcmd\0GC.run\0\0\0")
            while jvm.recv(1024):
                pass
        cost = collector_seconds(pid) - before
        self._counted = (self._counted[0] + cost, self._counted[1] + cost)


def seconds_in(stat: str) -> float:
    """Returns the sum of the user time and the system time in the text of a /proc/PID/stat file."""
    user, system = stat.rpartition(")")[2].split()[11:13]
    return (int(user) + int(system)) / os.sysconf("SC_CLK_TCK")


def processor_seconds(pid: int) -> float:
    return seconds_in(Path(f"/proc/{pid}/stat").read_text())


def collector_seconds(pid: int) -> float:
    """Returns the processor time of the threads that collect garbage, including the concurrent ones."""
    seconds = 0.0
    for thread in os.listdir(f"/proc/{pid}/task"):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError), open(f"/proc/{pid}/task/{thread}/stat", "rb", 0) as file:
            stat = file.read(1024).decode(errors="replace")
            if stat.partition("(")[2].startswith(COLLECTOR_THREADS):
                seconds += seconds_in(stat)
    return seconds


def three_nodes(program: str, home: Path, collect_every: float) -> list[Node]:
    """Returns the members of a new cluster, which are not started yet."""
    ports = free_ports(6)
    peers = ",".join(f"node{i + 1}=127.0.0.1:{ports[i]}" for i in range(3))
    return [Node(program, home, f"node{i + 1}", peers, ports[3 + i], collect_every) for i in range(3)]
