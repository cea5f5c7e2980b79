#!/usr/bin/env python3
"""Writes a large tree into the folder of one of three nodes, checks that it arrives, and prints what it has cost.

Without --shape, the script runs a table of twelve combinations. The nodes get LOCKSTEP_JAVA_OPTS, and their folders are in TMPDIR.

Values that are separated by slashes belong to node1, node2 and node3. The elapsed time and the processor time cover the
writing and the replication of the final tree. The peaks cover the whole run. The longest task of a paused node is in
parentheses, because it includes a pause.
"""

import argparse
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import NamedTuple, TypeVar

from lone_node import PROGRAM
from measured_node import POLL_SECONDS, Failure, Node, three_nodes
from tree_shapes import SHAPES, write_tree

WAYS = ("copied", "moved", "swapped", "rewritten", "stopped")
CONDITIONS = ("healthy", "member-off", "member-slow", "no-majority")
REPORT_SECONDS = 10
OUTAGE_SECONDS = 10
STALL_SECONDS_MAX = 120
PROGRESS = ("entries", "pending", "toPlace", "placedEntries", "watchedDirectories")

T = TypeVar("T")


class Case(NamedTuple):
    shape: str
    way: str
    condition: str


TABLE = (
    Case("real", "copied", "member-off"),
    Case("real", "swapped", "healthy"),
    Case("flat", "rewritten", "member-slow"),
    Case("flat", "moved", "no-majority"),
    Case("directories", "copied", "healthy"),
    Case("directories", "stopped", "member-off"),
    Case("deep", "copied", "no-majority"),
    Case("deep", "swapped", "member-slow"),
    Case("ordered", "moved", "healthy"),
    Case("ordered", "stopped", "member-slow"),
    Case("links", "moved", "member-off"),
    Case("links", "rewritten", "no-majority"),
)


class Run:
    """One case on a new cluster."""

    def __init__(self, case: Case, home: Path, options: argparse.Namespace) -> None:
        self.case = case
        self.files: int = options.files
        self.timeout: float = options.timeout
        self.nodes = three_nodes(str(options.lockstep.resolve()), home, options.collect_every)
        self.writer = self.nodes[0]
        self.site = self.writer.folder / "site"
        self.build = home / "build"
        self.created = self.began = self.reported = time.monotonic()
        self.costs = ""

    def perform(self) -> None:
        self.prepare()
        self.impair()
        self.began = time.monotonic()
        for node in self.nodes:
            node.processor_seconds = node.collector_seconds = 0
        self.write()
        self.recover()
        self.await_equal_folders()
        # Without enough inotify watches, `sync` scans the whole folder.
        self.watch("sync", lambda: self.writer.command("sync", "--all", "--timeout", str(int(self.timeout))))
        self.watch("verify", lambda: self.writer.command("verify"))

    def prepare(self) -> None:
        for node in self.nodes:
            node.start()
        if self.case.way in ("moved", "swapped"):
            self.write_tree(self.build, self.files)
        self.await_rest("starting")
        if self.case.way in ("swapped", "rewritten"):
            self.write_tree(self.site, self.files if self.case.way == "rewritten" else self.files // 10 + 1, is_old=True)
            self.await_rest("replicating the old tree")

    def impair(self) -> None:
        self.nodes[2].is_slow = self.case.condition == "member-slow"
        if self.case.condition in ("member-off", "no-majority"):
            self.nodes[2].stop()
        if self.case.condition == "no-majority":
            self.nodes[1].stop()
        if self.case.way == "stopped":
            self.writer.stop()

    def write(self) -> None:
        if self.case.way == "swapped":
            self.site.rename(self.site.with_name("site.old"))
        if self.case.way in ("moved", "swapped"):
            self.build.rename(self.site)
        else:
            self.write_tree(self.site, self.files)
        if self.case.way == "stopped":
            self.writer.start()

    def recover(self) -> None:
        if self.case.condition == "no-majority":
            self.watch("without a majority", lambda: time.sleep(OUTAGE_SECONDS))
        elif self.case.condition != "healthy":
            self.await_rest("replicating to node2")
        for node in self.nodes:
            node.is_slow = False
            if not node.process:
                node.start()

    def write_tree(self, root: Path, files: int, is_old: bool = False) -> None:
        self.watch("writing", lambda: write_tree(str(root), self.case.shape, files, is_old))

    def await_equal_folders(self) -> None:
        """Waits without `sync`, because that command could make a node find files that it would otherwise miss."""
        previous = ""
        while True:
            self.await_rest("replicating")
            self.costs = self.costs_so_far()
            differences = self.watch("comparing", self.differences)
            if not differences:
                return
            if differences == previous:
                raise Failure(f"the nodes report that they are in sync, but their folders differ: {differences[:1000]}")
            previous = differences
            self.watch("the folders still differ", lambda: time.sleep(REPORT_SECONDS))

    def differences(self) -> str:
        def compare(node: Node) -> str:
            return subprocess.run(["diff", "--recursive", "--brief", "--no-dereference", self.writer.folder, node.folder],
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT, errors="replace").stdout

        with ThreadPoolExecutor() as pool:
            found = "".join(pool.map(compare, self.nodes[1:]))
        # Equal folders are not enough, because all nodes could have lost the same files.
        count = len(subprocess.run(["find", self.site, "-type", "f", "-printf", "."], stdout=subprocess.PIPE).stdout)
        return found if count == self.files else f"node1 has {count} of {self.files} files. {found}"

    def await_rest(self, phase: str) -> None:
        """Waits until the unimpaired nodes have been in sync at the same log index for several polls."""
        nodes = [node for node in self.nodes if node.process and not node.is_slow]
        progress = ""
        changed = busy = time.monotonic()
        while time.monotonic() - max(changed, busy) < 3 * POLL_SECONDS:
            self.tick(phase)
            statuses = [node.status for node in nodes]
            if not all(one and one["inSync"] and one["hasQuorum"] and one["placedIndex"] == statuses[0]["placedIndex"]
                       for one in statuses):
                busy = time.monotonic()
            if progress != (current := describe(nodes)):
                progress, changed = current, time.monotonic()
            if time.monotonic() - changed > STALL_SECONDS_MAX:
                raise Failure(f"nothing has progressed for {STALL_SECONDS_MAX} s while {phase}: {progress}")

    def watch(self, phase: str, work: Callable[[], T]) -> T:
        """Keeps checking the nodes while another thread does the work."""
        with ThreadPoolExecutor() as pool:
            result = pool.submit(work)
            while not result.done():
                self.tick(phase)
            return result.result()

    def tick(self, phase: str) -> None:
        time.sleep(0.1)
        for node in self.nodes:
            node.check()
        now = time.monotonic()
        if now - self.created > self.timeout:
            raise Failure(f"the run has not finished within {self.timeout:.0f} s: {describe(self.nodes)}")
        if now - self.reported >= REPORT_SECONDS:
            self.reported = now
            print(f"  {now - self.created:4.0f} s {phase}: {describe(self.nodes)}, peak live heap"
                  f" {self.each(Node.peak_live_mb)} MB", file=sys.stderr)

    def each(self, value: Callable[[Node], object]) -> str:
        return "/".join(str(value(node)) for node in self.nodes)

    def costs_so_far(self) -> str:
        processor = sum(node.processor_seconds for node in self.nodes)
        collector = sum(node.collector_seconds for node in self.nodes)
        per_file = self.each(lambda node: f"{1000 * node.processor_seconds / self.files:.2f}")
        shares = self.each(lambda node: percent(node.collector_seconds, node.processor_seconds))
        return (f"{time.monotonic() - self.began:.0f} s, processor {1000 * processor / self.files:.2f} ms/file ({per_file}),"
                f" collecting {percent(collector, processor)} % ({shares})")

    def summary(self) -> str:
        tasks = self.each(lambda node: f"({node.longest_task:.2f})" if node.was_paused else f"{node.longest_task:.2f}")
        return (f"{' '.join(self.case)}, {self.files} files: {self.costs or self.costs_so_far()},"
                f" live heap {self.each(lambda node: node.peak_live_mb() or '-')} MB, longest task {tasks} s,"
                f" slowest status {max(node.slowest_status for node in self.nodes):.2f} s,"
                f" RSS {self.each(lambda node: node.peak_rss_mb)} MB")


def percent(part: float, whole: float) -> str:
    return f"{100 * part / whole:.1f}" if whole else "-"


def describe(nodes: list[Node]) -> str:
    statuses = [node.status if node.process else {} for node in nodes]
    return ", ".join(f"{field} {'/'.join(str(status.get(field, '-')) for status in statuses)}" for field in PROGRESS)


def passes(case: Case, options: argparse.Namespace) -> bool:
    home = Path(tempfile.mkdtemp(prefix="large-trees-"))
    run = Run(case, home, options)
    try:
        run.perform()
        print(f"ok   {run.summary()}", flush=True)
        return True
    except (Failure, subprocess.TimeoutExpired) as failure:
        print(f"FAIL {run.summary()}: {failure}", flush=True)
        return False
    finally:
        for node in run.nodes:
            node.stop(signal.SIGKILL)
        if options.keep:
            print(f"  The folders and logs are in {home}.", file=sys.stderr)
        else:
            for removal in [subprocess.Popen(["rm", "-rf", "--", path]) for path in home.iterdir()]:
                removal.wait()
            home.rmdir()


def main() -> None:
    table = "\n".join(f"{row:4}  {' '.join(case)}" for row, case in enumerate(TABLE, 1))
    parser = argparse.ArgumentParser(description=__doc__, epilog=f"rows:\n{table}", formatter_class=argparse.RawTextHelpFormatter)
    cases = parser.add_mutually_exclusive_group()
    cases.add_argument("--rows", type=int, nargs="+", choices=range(1, len(TABLE) + 1), metavar="ROW", help="run only these rows")
    cases.add_argument("--shape", choices=SHAPES)
    parser.add_argument("--way", choices=WAYS, help="default: copied")
    parser.add_argument("--condition", choices=CONDITIONS, help="default: healthy")
    parser.add_argument("--files", type=int, default=60_000, help="default: %(default)s")
    parser.add_argument("--lockstep", type=Path, default=PROGRAM, metavar="PATH", help="the launcher of another build")
    parser.add_argument("--timeout", type=float, default=1800, metavar="SECONDS", help="for each run (default: %(default)s)")
    parser.add_argument("--collect-every", type=float, default=10, metavar="SECONDS",
                        help="the interval of the full collections that measure the live heap (default: %(default)s);\n"
                             "use 0 to compare collectors, because forced collections replace some ordinary ones")
    parser.add_argument("--keep", action="store_true", help="keep the folders and logs")
    options = parser.parse_args()
    if options.files < 1:
        parser.error("--files must be at least 1")
    if options.shape:
        chosen = [Case(options.shape, options.way or "copied", options.condition or "healthy")]
    elif options.way or options.condition:
        parser.error("--way and --condition need --shape")
    else:
        chosen = [TABLE[row - 1] for row in options.rows] if options.rows else list(TABLE)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    # The launcher builds the program if necessary, which must not count as the start of a node.
    subprocess.run([options.lockstep.resolve(), "--version"], stdout=subprocess.DEVNULL, check=True)
    results = [passes(case, options) for case in chosen]
    sys.exit(not all(results))


if __name__ == "__main__":
    main()
