#!/usr/bin/env python3
"""Injects faults into real servers while programs write on them, and checks everything that `sync` has confirmed.

    sudo scripts/tests/soak.py [--minutes 20] [--seed N] [--witness] [--troubles NAME,...]
    sudo scripts/tests/soak.py --away [--minutes 60]

The cluster has three servers and a reader, and two of the servers have a second folder. With --witness, it has two
servers, a witness and a reader. All nodes have a heap of only 112 MB. The first folder is so large that every new node
needs a snapshot.

Each round injects one fault (a "trouble") while the programs continue to write. On each server, one program writes to
its own directory, and another saves the same files as the programs on the other servers. After each round, the script
waits until all nodes are idle, and checks that:

- all file contents are stored on enough nodes,
- every folder contains exactly what the programs wrote, and
- any server returns the confirmed bytes of each path at its log index (see `Site.may_be_gone` for the exception).

At the end, `staged/` must be empty, and `verify --deep` must find no damage.

With --away, one of two servers is offline while an application's log file grows. The state directory of the running
server must not grow with that file.

Everything runs in separate namespaces. Exit status 0 means that all checks passed. After a failure, the logs of the
nodes and their last commits are kept. With LOCKSTEP_KEEP_DISKS=1, the images of their disks are kept, too.
"""

import argparse
import contextlib
import fcntl
import glob
import os
import random
import re
import resource
import shutil
import signal
import struct
import subprocess
import sys
import tempfile
import threading
import time
import urllib.parse
import uuid
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor

sys.dont_write_bytecode = True
from servers import Network, Server, run
from writers import COMMON, MEGABYTE, Confirmed, Folder, Writer, digest

HOSTS = (1, 2, 3, 5, 6)
FIRST, SECOND = "shared", "photos"
EXT4_SHUTDOWN, WITHOUT_FLUSH = 0x8004587D, 2
MEMORY_BYTES_MAX = 600 * MEGABYTE
AWAY_BYTES_MAX = 16 * MEGABYTE
# The oracle expects every old version, so the history has to stay below its default limit of 10 GiB. Most of the history
# consists of versions of log files. Each program spreads this total size of versions over the whole run.
LOG_VERSIONS_BYTES_MAX = 2500 * MEGABYTE
EARLIER_STATES_READ = 40
COMMITS_KEPT = 500
# A node that cannot commit syncs its disk every second.
SYNC_POINTS_SECONDS = 5
# The wait after a simulated boot. It is needed because the kernel reports its boot time in whole seconds.
BOOT_SECONDS = 2
# Together, these files exceed the 64 MiB at which the Raft log is compacted.
ARCHIVE_FILES, ARCHIVE_FILE_BYTES = 2400, 30_000
BEGAN = time.monotonic()


def say(text: str) -> None:
    print(f"{time.monotonic() - BEGAN:6.0f} s  {text}", flush=True)


def until(fact: str, holds: Callable[[], object], seconds: float = 240) -> None:
    deadline = time.monotonic() + seconds
    while not holds():
        if time.monotonic() > deadline:
            raise AssertionError(f"not within {seconds} s: {fact}")
        time.sleep(0.5)


def bytes_below(directory: str) -> int:
    return int(subprocess.run(["du", "-sB1", directory], capture_output=True, text=True).stdout.split()[0])


def last_commits(status: dict) -> str:
    return f"/v1/changes?since={max(0, status.get('appliedIndex', 0) - COMMITS_KEPT)}&agreed=true&limit=10000"


class Machine(Server):
    def __init__(self, network: Network, home: str, host: int, name: str, role: str) -> None:
        super().__init__(network, tempfile.mkdtemp(dir=home, prefix=name + "."), host, "32G")
        self.name, self.role = name, role
        # Other tests disable the optimizing JIT compiler. Without it, TLS and hashing would take most of the time.
        self.environment["LOCKSTEP_JAVA_OPTS"] = "-Xmx112m"
        self.folders: dict[str, Folder] = {}
        self.writers: list[Writer] = []
        self.is_disk_failing = False

    def set_up(self, folder: str, *words: str) -> None:
        self.folders[folder] = Folder(os.path.join(self.home, folder))
        done = self.ask(*words, "--no-start", "--id", self.name, "--folder", self.folders[folder].path,
                        "--listen", f"srv{self.number}:{8000 + len(self.folders)}", seconds=240)
        assert done.returncode == 0, done.stderr

    def runs(self) -> bool:
        return self.process.poll() is None

    def has_joined(self) -> bool:
        def is_member(folder: Folder) -> bool:
            answer = folder.ask("/v1/members")
            return answer.get("hasJoined") and any(
                one["node"] == self.name and (one["votes"] or self.role == "reader") for one in answer["members"])
        return all(is_member(folder) for folder in self.folders.values())

    def is_up(self) -> bool:
        return all(folder.request("/readyz")[0] == 200 for folder in self.folders.values())

    def lose_power(self) -> None:
        """Shuts the file system down. It accepts no more writes, and data that was not synced is lost."""
        disk = os.open(self.home, os.O_RDONLY)
        fcntl.ioctl(disk, EXT4_SHUTDOWN, struct.pack("I", WITHOUT_FLUSH))
        os.close(disk)

    def release_disk(self) -> None:
        until("the disk is free", lambda: subprocess.run(["umount", self.home], capture_output=True).returncode == 0, 60)

    def take_image(self) -> None:
        """Copies the frozen disk, as a hypervisor does. The node would treat a remount as a power loss."""
        assert os.path.ismount(self.home), f"{self.home} is not a separate disk"
        run("fsfreeze", "--freeze", self.home)
        try:
            run("cp", "--sparse=always", self.disk, self.disk + ".image")
        finally:
            run("fsfreeze", "--unfreeze", self.home)

    def boot(self) -> None:
        """Simulates a reboot with a new boot id and boot time. Programs may start writing before the node runs."""
        self.mount()
        with open("/proc/stat") as real, open(self.home + ".stat", "w") as shown, open(self.home + ".boot", "w") as boot:
            boot.write(f"{uuid.uuid4()}\n")
            shown.write(re.sub(r"btime \d+", f"btime {int(time.time()) + 1}", real.read()))
        shown_by_kernel = 'mount --bind "$0.stat" /proc/stat && mount --bind "$0.boot" /proc/sys/kernel/random/boot_id'
        self.launcher = ["sh", "-c", shown_by_kernel + ' && exec "$@"', self.home]
        self.start("node")
        time.sleep(BOOT_SECONDS)

    def set_clock(self, offset: str) -> None:
        """Shifts the node's clock from its next start. The offset is in libfaketime's syntax, such as `+2h`."""
        self.environment.update(
            LD_PRELOAD="" if offset == "+0" else glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")[0], FAKETIME=offset,
            FAKETIME_DONT_FAKE_MONOTONIC="1", FAKETIME_FORCE_MONOTONIC_FIX="0", NO_FAKE_STAT="1")

    @contextlib.contextmanager
    def paused(self) -> Iterator[None]:
        """Pauses the programs on this machine, without waiting until their changes are confirmed."""
        with contextlib.ExitStack() as pauses:
            for writer in self.writers:
                pauses.enter_context(writer.paused())
            yield

    def interrupt(self) -> None:
        for writer in self.writers:
            writer.is_interrupted = True

    def peak_bytes(self) -> int:
        with open(f"/proc/{self.process.pid}/status") as status:
            return next(int(line.split()[1]) << 10 for line in status if line.startswith("VmHWM"))


class Site:
    """The machines, the programs that write on them, and the checks of the expected state (the oracle)."""

    def __init__(self, home: str, seed: int, seconds: float) -> None:
        self.seconds = seconds
        self.home, self.chance, self.network = home, random.Random(seed), Network(HOSTS)
        self.machines: list[Machine] = []
        self.writers: list[Writer] = []
        self.ledgers: dict[str, list[Confirmed]] = {FIRST: [], SECOND: []}
        self.checked = {FIRST: 0, SECOND: 0}
        self.archive: dict[str, dict[str, str]] = {FIRST: {}, SECOND: {}}
        self.without_copies: set[str] = set()
        self.single_copies: set[Confirmed] = set()
        self.built = self.gone = self.saved_again = self.reads = self.peak_bytes = 0
        self.is_writing = threading.Event()
        self.failures: list[BaseException] = []

    def having(self, folder: str, *roles: str) -> list[Machine]:
        return [one for one in self.machines if folder in one.folders and one.role in roles]

    def build(self, role: str, name: str = "") -> Machine:
        self.built += 1
        host = min(set(HOSTS) - {one.number for one in self.machines})
        self.machines.append(Machine(self.network, self.home, host, name or f"{role}{self.built}", role))
        return self.machines[-1]

    def add(self, role: str, folders: tuple[str, ...] = (FIRST,), name: str = "") -> Machine:
        """Adds a machine that creates the folders or joins them. It may not be a full member yet on return."""
        members = {folder: self.having(folder, "server")[:1] for folder in folders}
        machine = self.build(role, name)
        for folder in folders:
            words = ["init"]
            for member in members[folder]:
                answer = self.order(member.folders[folder], "invite")
                words = [*answer["command"].split()[1:4], "--yes", *([] if role == "server" else [f"--{role}"])]
            machine.set_up(folder, *words)
        machine.start("node")
        return machine

    def admit(self, *machines: Machine) -> None:
        for machine in machines:
            until(f"{machine.name} has joined", lambda: machine.has_joined() and machine.is_up())
            for folder in machine.folders if machine.role == "server" else ():
                machine.writers.append(self.employ(machine, folder))

    @staticmethod
    def order(folder: Folder, verb: str, node: str = "", may_give_up: bool = False) -> dict:
        answer: dict = {}
        until(f"members {verb} {node}", lambda: answer.update(folder.ask(f"/v1/members/{verb}", {"node": node}, 120))
              or answer.get("done") or " member; members are " in answer.get("error", "") or say(f"  {verb}: {answer}"))
        assert may_give_up or not answer.get("givenUp"), answer
        return answer

    def discard(self, machine: Machine) -> None:
        machine.end(signal.SIGKILL)
        with machine.paused():
            machine.interrupt()
            for writer in machine.writers:
                writer.is_retired = True
        machine.release_disk()
        os.remove(machine.disk)
        self.machines.remove(machine)

    # --- programs ---

    def fill(self, folder: Folder) -> None:
        """Fills the first folder with many files that no program changes."""
        chance = random.Random(0)
        for i in range(ARCHIVE_FILES):
            path, content = f"archive/{i // 100}/{i}", chance.randbytes(ARCHIVE_FILE_BYTES)
            os.makedirs(os.path.dirname(os.path.join(folder.path, path)), exist_ok=True)
            with open(os.path.join(folder.path, path), "wb") as file:
                file.write(content)
            self.archive[FIRST][path] = digest(content)
        until("the archive is committed", lambda: folder.ask("/v1/sync", {}).get("done"))

    def employ(self, machine: Machine, folder: str) -> Writer:
        writer = Writer(machine.folders[folder], f"writer{len(self.writers)}", self.chance.randrange(1 << 30), self.ledgers[folder])
        self.writers.append(writer)
        for step, lock, pause in ((writer.work, writer.changing, 2.5), (writer.append, writer.appending, 0.7),
                                  (writer.rival.save, writer.rival.saving, 2.5)):
            threading.Thread(target=self.repeat, args=(machine, writer, step, lock, pause), daemon=True).start()
        return writer

    def repeat(self, machine: Machine, writer: Writer, step: Callable[[], None], lock: threading.RLock, pause: float) -> None:
        while not writer.is_retired and self.is_writing.wait():
            began = time.monotonic()
            with lock:
                try:
                    if not writer.is_retired:
                        step()
                except BaseException as failure:
                    if not (machine.is_disk_failing and isinstance(failure, OSError)):
                        self.failures.append(failure)
                        return
                    writer.is_interrupted = True
            # The programs slow down on a busy machine. Otherwise a new node would never catch up.
            rest = random.uniform(0.3, 1.7) * pause + min(pause, time.monotonic() - began)
            share = len(writer.lines) / LOG_VERSIONS_BYTES_MAX if lock is writer.appending else 0
            time.sleep(max(rest, share * self.seconds))

    @contextlib.contextmanager
    def confirmed(self, *machines: Machine) -> Iterator[None]:
        """Pauses the programs on these machines, and waits until `sync` has confirmed all their changes."""
        with contextlib.ExitStack() as pauses:
            for writer in (writer for machine in machines for writer in machine.writers):
                pauses.enter_context(writer.paused())
                until(f"sync in {writer.folder.path}", lambda: writer.confirm(30))
            yield

    # --- the oracle ---

    def is_at_rest(self, folder: str) -> bool:
        for machine in self.machines:
            assert machine.runs(), f"{machine.name} has ended"
        states = [one.folders[folder].ask("/v1/status") for one in self.having(folder, "server", "witness", "reader")]
        return len({state.get("appliedIndex") for state in states}) <= 1 and all(
            state.get("inSync") and not state["holders"]["tooFew"] and not state["holders"]["isCounting"] for state in states)

    @contextlib.contextmanager
    def at_rest(self) -> Iterator[None]:
        with self.confirmed(*self.machines):
            for folder in self.ledgers:
                until(f"{folder} is at rest", lambda: self.is_at_rest(folder) or self.save_destroyed_again(folder))
            yield

    def loses_copies(self, machine: Machine) -> None:
        """Records that the machine loses its files. With two servers, the other then has the only copies this round."""
        self.without_copies |= {name for name in machine.folders if machine.role == "server" and len(self.having(name, "server")) == 2}

    def may_be_gone(self, folder: str, state: Confirmed) -> bool:
        """Returns whether the version may be lost because programs overwrote it on every server that had it.

        docs/guarantees.md documents this limit.
        """
        return state in self.single_copies or self.is_destroyed(folder, state.digest)

    def is_destroyed(self, folder: str, content: str | None) -> bool:
        rivals = [writer.rival for writer in self.writers if writer.ledger is self.ledgers[folder]]
        return sum(content in rival.destroyed for rival in rivals) >= 2

    def save_destroyed_again(self, folder: str) -> None:
        """Follows the advice of `status` for a current file whose copies programs have destroyed, see `may_be_gone`."""
        for server in (one.folders[folder] for one in self.having(folder, "server")[:1]):
            status = server.ask("/v1/status")
            for path in (one["path"] for one in status.get("unplaceable", ()) if "no server has the content" in one["reason"]):
                commits = [one for one in server.ask(last_commits(status)).get("changes", ()) if one["path"] == path]
                if commits and self.is_destroyed(folder, (commits[-1]["digest"] or "").removeprefix("01")):
                    with contextlib.suppress(FileExistsError), open(os.path.join(server.path, path), "xb") as file:
                        file.write(os.urandom(200))
                        self.saved_again += 1
                        say(f"  saved again, because programs have destroyed all copies: {path}")

    def differences(self, folder: str) -> list[str]:
        common = {path: known for server in self.having(folder, "server")[:1]
                  for path, known in server.folders[folder].digests().items() if path.startswith(COMMON + "/")}
        expected = {path: known for writer in self.writers if writer.ledger is self.ledgers[folder]
                    for path, known in writer.expected().items()} | self.archive[folder] | common
        return [f"{machine.name} {'lacks' if expected.get(path) == known else 'has an unexpected'} {path} ({known[:12]})"
                for machine in self.having(folder, "server", "reader")
                for path, known in sorted(machine.folders[folder].digests().items() ^ expected.items())]

    def read(self, folder: str, states: list[Confirmed]) -> None:
        for state in states:
            server = self.chance.choice(self.having(folder, "server"))
            status, content = server.folders[folder].request(f"/v1/files/{urllib.parse.quote(state.path)}?at={state.index}", seconds=120)
            self.reads += 1
            is_gone = status == 410 and self.may_be_gone(folder, state)
            self.gone += is_gone
            assert is_gone or state.is_shown_by(status, content), f"{server.name} answers {status} {content[:200]!r} for {state}"

    def judge_round(self) -> None:
        with self.at_rest():
            say("  at rest")
            for failure in self.failures:
                raise failure
            for folder, ledger in self.ledgers.items():
                for writer in (one for one in self.writers if one.ledger is ledger and one.is_interrupted):
                    writer.recover(self.having(folder, "server")[0].folders[folder])
                try:
                    until("the reader has undone its changes", lambda: not self.differences(folder))
                except AssertionError:
                    raise AssertionError(f"not as written: {self.differences(folder)[:10]}") from None
                earlier, new = ledger[:self.checked[folder]], ledger[self.checked[folder]:]
                if folder in self.without_copies:
                    self.single_copies |= {*{state.path: state for state in earlier}.values(), *new}
                    self.without_copies.remove(folder)
                self.read(folder, new + self.chance.sample(earlier, min(len(earlier), EARLIER_STATES_READ)))
                self.checked[folder] = len(ledger)
            self.peak_bytes = max(self.peak_bytes, *(machine.peak_bytes() for machine in self.machines))

    def judge_end(self) -> None:
        self.is_writing.clear()
        with self.at_rest():
            for name in self.ledgers:
                for server in self.having(name, "server")[:1]:
                    report = server.folders[name].ask("/v1/verify", {"deep": True, "timeoutMillis": 200_000}, 240)
                    assert report.get("same") and not any(one["damaged"] for one in report["deep"]), report
                for machine in self.having(name, "server", "reader"):
                    staged = os.path.join(machine.folders[name].state, "staged")
                    until(f"{staged} is empty", lambda: all(one.endswith(".begun") for one in os.listdir(staged)), 120)
        assert self.peak_bytes < MEMORY_BYTES_MAX, f"a node has needed {self.peak_bytes // MEGABYTE} MB"


class Troubles:
    """The faults to inject. Each public method injects one fault, and ends the fault before it returns."""

    def __init__(self, site: Site) -> None:
        self._site, self._chance = site, site.chance

    def _one(self, machines: list[Machine] | None = None) -> Machine:
        machine = self._chance.choice(machines or self._site.machines)
        say(f"  on {machine.name}")
        return machine

    def _pause(self, most: float) -> None:
        time.sleep(self._chance.uniform(1, most))

    def _restart(self, machines: list[Machine], *signals: int) -> None:
        for machine in machines:
            machine.end(*signals)
        self._pause(8)
        for machine in machines:
            machine.start("node")

    def _cut(self, link: str, most: float) -> None:
        self._site.network.connect(link, False)
        self._pause(most)
        self._site.network.connect(link, True)

    def _lose_power(self, machines: list[Machine], is_all_synced: bool = False) -> None:
        for machine in machines:
            machine.is_disk_failing = True
        for step in (lambda one: one.signal(signal.SIGSTOP), Machine.lose_power, lambda one: one.end(signal.SIGKILL)):
            for machine in machines:
                step(machine)
        for machine in machines:
            with machine.paused():
                if not is_all_synced:
                    machine.interrupt()
                machine.release_disk()
                machine.boot()
                machine.is_disk_failing = False

    def _start_again(self, machine: Machine) -> None:
        """Restarts the node if it has exited, which it does when it cannot write its Raft log."""
        self._pause(3)
        if not machine.runs():
            machine.start("node")

    @staticmethod
    def _doubt(machine: Machine) -> None:
        """Marks the uncommitted paths as uncertain, because restoring an image taken now would repeat their changes."""
        for writer in machine.writers:
            writer.doubtful |= writer.unsettled()

    def _dispensable(self) -> Machine:
        """Chooses a machine that may be removed. The two members of the second folder both have to remain."""
        return self._one([one for one in self._site.machines if SECOND not in one.folders])

    def _other_server(self, machine: Machine) -> Folder:
        return self._chance.choice([one for one in self._site.having(FIRST, "server") if one is not machine]).folders[FIRST]

    def killed(self) -> None:
        self._restart([self._one()], signal.SIGKILL)

    def interrupted_twice(self) -> None:
        self._restart([self._one()], signal.SIGINT, signal.SIGINT)

    def all_killed(self) -> None:
        self._restart(self._site.machines, signal.SIGKILL)

    def killed_in_turn(self) -> None:
        """Kills two servers in turn. The first is restarted only after the second has been killed."""
        first, second = self._chance.sample(self._site.having(FIRST, "server"), 2)
        first.end(signal.SIGKILL)
        self._pause(10)
        second.end(signal.SIGKILL)
        first.start("node")
        self._pause(15)
        second.start("node")

    def frozen(self) -> None:
        machine = self._one()
        machine.signal(signal.SIGSTOP)
        self._pause(20)
        machine.signal(signal.SIGCONT)

    def cut_off(self) -> None:
        self._cut(f"port{self._one().number}", 20)

    def all_cut_off(self) -> None:
        self._cut("hub", 12)

    def flapping(self) -> None:
        for _ in range(5):
            self._cut(f"port{self._chance.choice(self._site.machines).number}", 4)

    def silent_name_server(self) -> None:
        machine = self._one()
        self._site.network.names_are_known(False)
        machine.end(signal.SIGKILL)
        self._pause(4)
        self._site.network.names_are_known(True)
        machine.start("node")

    def full_disk(self) -> None:
        """Fills the disk beyond the node's free space reserve, so the node refuses large files and prunes history."""
        machine = self._one()
        filler = os.path.join(machine.home, "filler")
        self._site.loses_copies(machine)
        machine.is_disk_failing = True
        run("fallocate", "-l", str(shutil.disk_usage(machine.home).free - 50 * MEGABYTE), filler)
        self._pause(20)
        with machine.paused():
            os.remove(filler)
            machine.is_disk_failing = False
        self._start_again(machine)

    def write_errors(self) -> None:
        """Limits the node's file size, so that writing a large file fails."""
        machine = self._one()
        until("it is up", machine.is_up)
        resource.prlimit(machine.process.pid, resource.RLIMIT_FSIZE, (self._chance.choice((2, 9)) * MEGABYTE, resource.RLIM_INFINITY))
        self._pause(20)
        with contextlib.suppress(ProcessLookupError):
            resource.prlimit(machine.process.pid, resource.RLIMIT_FSIZE, (resource.RLIM_INFINITY, resource.RLIM_INFINITY))
        self._start_again(machine)

    def wrong_clock(self) -> None:
        machine = self._one()
        for offset in (self._chance.choice(("+2h", "-2h")), "+0"):
            machine.set_clock(offset)
            self._restart([machine], self._chance.choice((signal.SIGTERM, signal.SIGKILL)))
            until("it is up", machine.is_up)
            self._pause(6)

    def power_loss(self) -> None:
        self._lose_power([self._one()])

    def power_loss_after_work_alone(self) -> None:
        """A partitioned server loses power after its disk was synced. None of its changes may be reverted."""
        machine = self._one(self._site.having(FIRST, "server"))
        self._site.network.connect(f"port{machine.number}", False)
        self._pause(15)
        with machine.paused():
            run("sync", "--file-system", machine.home)
            time.sleep(SYNC_POINTS_SECONDS)
            self._lose_power([machine], is_all_synced=True)
        self._site.network.connect(f"port{machine.number}", True)

    def power_loss_everywhere(self) -> None:
        self._lose_power(self._site.machines)

    def restart_and_reboot(self) -> None:
        """Restarts and reboots a server, preferably one with two folders, while two busy loops use the processor."""
        machine = self._one(self._site.having(SECOND, "server"))
        loops = [subprocess.Popen([sys.executable, "-c", "while True: pass"]) for _ in range(2)]
        self._restart([machine], signal.SIGTERM)
        until("it is up", machine.is_up)
        with machine.paused():
            machine.end(signal.SIGTERM)
            machine.release_disk()
            machine.boot()
        until("it is up", machine.is_up)
        for loop in loops:
            loop.kill()
            loop.wait()

    def older_disk(self) -> None:
        """Rolls a disk back, like restoring a virtual machine image. The clock may have been ahead in between."""
        machine = self._one(self._site.having(FIRST, "server"))
        machine.end(signal.SIGKILL)
        with machine.paused():
            self._doubt(machine)
            machine.take_image()
        machine.set_clock(self._chance.choice(("+2h", "+0")))
        machine.start("node")
        until("it is up", machine.is_up)
        self._pause(8)
        self._site.loses_copies(machine)
        machine.end(signal.SIGKILL)
        with machine.paused():
            machine.interrupt()
            machine.release_disk()
            os.rename(machine.disk + ".image", machine.disk)
            machine.set_clock("+0")
            machine.boot()

    def older_folder(self) -> None:
        """Rolls only the folder back to a snapshot. The administrator then tells the node to update the folder."""
        machine = self._one(self._site.having(FIRST, "server"))
        folder, snapshot = machine.folders[FIRST], os.path.join(machine.home, "snapshot")
        machine.end(signal.SIGTERM)
        with machine.paused():
            self._doubt(machine)
            run("rsync", "-aX", folder.path + "/", snapshot)
        machine.start("node")
        until("it is up", machine.is_up)
        self._pause(8)
        self._site.loses_copies(machine)
        machine.end(signal.SIGTERM)
        with machine.paused():
            machine.interrupt()
            run("rsync", "-aX", "--checksum", "--delete", snapshot + "/", folder.path)
        shutil.rmtree(snapshot)
        machine.start("node")
        until("it asks", lambda: folder.ask("/v1/status").get("olderFolder"))
        assert folder.ask("/v1/deletions/restore", {}).get("done")

    def keys_renewed_at_once(self) -> None:
        """Runs `renew-key` on all servers simultaneously. Each command must either succeed or be refused."""
        servers = self._site.having(FIRST, "server")
        with ThreadPoolExecutor() as threads:
            for done in threads.map(lambda one: one.ask("renew-key", "--folder", one.folders[FIRST].path, seconds=400), servers):
                assert done.returncode == 0 or re.search("stays a member|keeps its key", done.stderr), done.stderr
        until("all are members", lambda: all(one.has_joined() for one in servers))

    def replaced(self) -> None:
        machine = self._dispensable()
        self._site.loses_copies(machine)
        self._site.discard(machine)
        self._pause(6)
        self._site.order(self._other_server(machine), "replace", machine.name, may_give_up=FIRST in self._site.without_copies)
        self._site.admit(self._site.add(machine.role, name=machine.name))

    def exchanged(self) -> None:
        """Adds a new machine, and immediately removes an old one.

        A witness is removed before its successor is added, because a cluster can have only one witness.
        """
        machine = self._dispensable()
        member = self._other_server(machine)
        if machine.role != "witness":
            self._site.admit(self._site.add(machine.role))
        self._site.order(member, "remove", machine.name)
        until(f"{machine.name} ends", lambda: not machine.runs(), 90)
        self._site.discard(machine)
        if machine.role == "witness":
            self._site.admit(self._site.add(machine.role))


def scribble(site: Site) -> None:
    """Modifies files on the readers, which have to revert these changes."""
    for reader in site.having(FIRST, "reader"):
        paths = sorted(reader.folders[FIRST].digests().keys() - site.archive[FIRST].keys())
        for path in random.sample(paths, min(2, len(paths))):
            with contextlib.suppress(FileNotFoundError), open(os.path.join(reader.folder, path), "r+b") as file:
                file.write(b"written on a reader")


def soak(site: Site, options: argparse.Namespace) -> None:
    folders = (FIRST,) if options.witness else (FIRST, SECOND)
    site.admit(site.add("server", folders))
    site.fill(site.machines[0].folders[FIRST])
    site.admit(site.add("server", folders))
    site.admit(site.add("witness" if options.witness else "server"), site.add("reader"))
    for machine in site.machines:
        assert machine.folders[FIRST].ask("/v1/status")["snapshotIndex"] > 0, f"{machine.name} has no snapshot"
    names = options.troubles.split(",") if options.troubles else [name for name in vars(Troubles) if name[0] != "_"]
    troubles, left, rounds, began = Troubles(site), [], 0, time.monotonic()
    site.is_writing.set()
    # Each fault named with --troubles runs at least once, however slow the machine is.
    while time.monotonic() - began < 60 * options.minutes or rounds < (len(names) if options.troubles else 1):
        left = left or (list(names) if options.troubles else site.chance.sample(names, len(names)))
        rounds += 1
        say(f"round {rounds}: {left[0]}")
        time.sleep(site.chance.uniform(1, 4))
        scribble(site)
        getattr(troubles, left.pop(0))()
        time.sleep(site.chance.uniform(1, 3))
        site.judge_round()
    site.judge_end()
    say(f"{rounds} rounds, {sum(writer.changes + writer.rival.saves for writer in site.writers)} changes,"
        f" {sum(map(len, site.ledgers.values()))} confirmed states, {site.reads} reads, {site.gone} of versions that programs had overwritten everywhere,"
        f" {site.saved_again} current files saved again for that reason, at most {site.peak_bytes // MEGABYTE} MB of memory")


def away(site: Site, options: argparse.Namespace) -> None:
    site.admit(first := site.add("server"))
    site.admit(second := site.add("server"))
    writer, state = first.writers[0], first.folders[FIRST].state
    writer.append()
    with site.at_rest():
        second.end(signal.SIGTERM)
    before, most = bytes_below(state), 0
    while time.monotonic() - BEGAN < 60 * options.minutes:
        for _ in range(20):
            writer.append()
            time.sleep(0.5)
        most = max(most, bytes_below(state) - before)
        assert most < AWAY_BYTES_MAX, f"the state directory has grown by {most // MEGABYTE} MB"
    say(f"the log has {len(writer.lines) / MEGABYTE:.0f} MB; the state directory has grown by {most / MEGABYTE:.1f} MB at most")
    second.start("node")
    site.judge_round()
    site.judge_end()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--minutes", type=float, default=20)
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 30))
    parser.add_argument("--troubles", default="", help="in this order")
    parser.add_argument("--witness", action="store_true")
    parser.add_argument("--away", action="store_true")
    options = parser.parse_args()
    if os.getpid() != 1:
        os.execvp("unshare", ["unshare", "--mount", "--net", "--pid", "--fork", "--kill-child", "--mount-proc", sys.executable, *sys.argv])
    # The nodes have their own mount namespaces, and unmounting a disk has to propagate to them.
    run("mount", "--make-rshared", "/")
    for directory in ("/run/netns", "/etc/netns"):
        os.makedirs(directory, exist_ok=True)
        run("mount", "-t", "tmpfs", "none", directory)
    say(f"seed {options.seed}")
    home = tempfile.mkdtemp(prefix="lockstep-soak.")
    site = Site(home, options.seed, 60 * options.minutes)
    try:
        (away if options.away else soak)(site, options)
    except BaseException:
        for machine in site.machines:
            if hasattr(machine, "process"):
                # SIGQUIT makes the JVM write a thread dump to the node's log.
                machine.signal(signal.SIGQUIT)
            for name, folder in machine.folders.items():
                status = folder.ask("/v1/status", seconds=5)
                print(status, file=sys.stderr)
                with open(f"{machine.home}.{name}.json", "wb") as file:
                    file.write(folder.request(last_commits(status), seconds=5)[1])
        print(f"the logs are in {home}", file=sys.stderr)
        raise
    finally:
        for machine in list(site.machines) if not os.environ.get("LOCKSTEP_KEEP_DISKS") else ():
            if hasattr(machine, "process"):
                site.discard(machine)
    shutil.rmtree(home, ignore_errors=True)


if __name__ == "__main__":
    main()
