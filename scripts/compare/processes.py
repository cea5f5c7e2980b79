"""Starts processes, waits for them, and reads what the processes of this namespace have used."""
import os
import shutil
import socket
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

WAIT_SECONDS_MAX = 900
daemons: list[subprocess.Popen[bytes]] = []


class Failure(Exception):
    """The comparison cannot continue, for the reason in the message."""


def require(program: str, advice: str) -> None:
    if not shutil.which(program):
        raise Failure(f"{program} was not found; {advice}")


def output(*command: str | Path) -> str:
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, errors="replace")
    if done.returncode:
        raise Failure(f"{command[0]} exited with status {done.returncode}: {(done.stderr or done.stdout).strip()[-600:]}")
    return done.stdout


def start_daemon(log: Path, *command: str | Path) -> None:
    with log.open("ab") as file:
        daemons.append(subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=file, stderr=file))


def stop_daemons() -> None:
    while daemons:
        daemons[-1].terminate()
        daemons.pop().wait()


def wait_until(condition: Callable[[], bool], what: str, pause_seconds_min: float = 0.2) -> None:
    """Polls with pauses of 1 % of the elapsed time, which bounds both the error of a measurement and its cost."""
    start = time.monotonic()
    while not condition():
        elapsed = time.monotonic() - start
        if elapsed > WAIT_SECONDS_MAX:
            raise Failure(f"waited {WAIT_SECONDS_MAX} s in vain for {what}")
        if any(daemon.poll() is not None for daemon in daemons):
            raise Failure(f"a process exited during the wait for {what}")
        time.sleep(max(pause_seconds_min, elapsed / 100))


def free_ports(count: int) -> list[int]:
    listeners = [socket.create_server(("127.0.0.1", 0)) for _ in range(count)]
    ports = [listener.getsockname()[1] for listener in listeners]
    for listener in listeners:
        listener.close()
    return ports


def is_listening(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def read_of_others(name: str) -> list[str]:
    """Returns the text of /proc/PID/NAME for each process except this one."""
    found = []
    for pid in os.listdir("/proc"):
        if pid.isdigit() and int(pid) != os.getpid():
            try:
                found.append(Path("/proc", pid, name).read_text())
            except (FileNotFoundError, ProcessLookupError):
                continue  # The process has just exited.
    return found


def other_processes() -> list[list[str]]:
    """Returns the fields of /proc/PID/stat that follow the name, for each process except this one."""
    return [stat.rpartition(")")[2].split() for stat in read_of_others("stat")]


def children_cpu_seconds() -> float:
    """Returns the CPU time of the children of this process that have exited."""
    return sum(os.times()[2:4])


def cpu_seconds() -> float:
    """Returns the CPU time of all other processes, including those that have exited."""
    ticks = sum(int(field) for fields in other_processes() for field in fields[11:15])
    return ticks / os.sysconf("SC_CLK_TCK") + children_cpu_seconds()


def rss_bytes() -> int:
    return sum(int(fields[21]) for fields in other_processes()) * os.sysconf("SC_PAGE_SIZE")


def private_bytes() -> int:
    """Returns the anonymous memory of all other processes. The rest of their RSS is pages of files, which are shared."""
    lines = "".join(read_of_others("smaps_rollup")).splitlines()
    return sum(int(line.split()[1]) for line in lines if line.startswith("Anonymous:")) * 1024


def loopback_bytes() -> int:
    return int(Path("/proc/net/dev").read_text().partition(" lo:")[2].split()[0])
