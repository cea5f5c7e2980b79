#!/usr/bin/env python3
"""Makes the archive of a release's stored data, which StoredDataIT opens with the current build.

    sudo scripts/build/stored_data.py COMMIT NAME      writes src/test/resources/builds/NAME.tar.gz

The script builds the commit, runs three of its nodes, and works in their folders. The archive contains the folders,
the state directories and `reported.json`, which records what the release itself answered just before it was stopped.
The keys in the state directories belong to this cluster alone, and protect nothing.
The nodes run in separate namespaces, so that they store neither the name of this machine nor one of its paths.
"""

import argparse
import contextlib
import hashlib
import json
import os
import random
import signal
import socket
import sqlite3
import subprocess
import sys
import tempfile
import time
import urllib.parse
import urllib.request
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
HOME = Path("/srv")
SNAPSHOT_ENTRIES = 60
PATIENCE_SECONDS = 60
# A content above 32 KiB is stored outside the Raft log.
LARGE_BYTES = 40_000
ROWS = "select name from guests order by name"


class Node:
    """A running node of the release."""

    def __init__(self, number: int, java: str, program: Path, command: list[str]) -> None:
        """`command` is `init`, or `join` with its arguments."""
        self.name = f"node{number}"
        self.folder = HOME / self.name
        self.state = HOME / ".lockstep" / self.name
        self.http = f"127.0.0.1:{11810 + number}"
        # A restored node calls this address until it learns the new one. No test listens on it.
        listen = f"127.76.83.{number}:11801"
        self.folder.mkdir()
        self.process = subprocess.Popen(
            [java, f"@{program}/node.options", "-XX:TieredStopAtLevel=1"]
            + [f"-Dlockstep.snapshotTriggerEntries={SNAPSHOT_ENTRIES}"]
            + ["-cp", f"{program}/lockstep.jar", "dev.lockstep.cli.Lockstep"]
            + [*command, "--id", self.name, "--folder", str(self.folder), "--listen", listen, "--http", self.http],
            cwd=HOME,
            env={"LC_ALL": "C.UTF-8", "LOCKSTEP_CONFIG": f"{HOME}/{self.name}.toml"},
        )

    def ask(self, target: str, body: dict[str, Any] | None = None) -> bytes:
        """Sends a GET request, or a POST request if there is a body. Raises OSError unless it succeeds."""
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(f"http://{self.http}{target}", data, {"Content-Type": "application/json"})
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with direct.open(request, timeout=PATIENCE_SECONDS) as response:
            return bytes(response.read())

    def sync(self, everywhere: bool = True) -> None:
        wait_for(f"sync on {self.name}", lambda: self.ask("/v1/sync", {"all": everywhere, "timeoutMillis": 10_000}))

    def write(self, path: str, content: bytes) -> None:
        """Writes a file, and waits until all nodes have it."""
        (self.folder / path).parent.mkdir(parents=True, exist_ok=True)
        (self.folder / path).write_bytes(content)
        self.sync()

    def voters(self) -> list[str]:
        members = json.loads(self.ask("/v1/members"))["members"]
        return [member["node"] for member in members if member["votes"]]

    def snapshots(self) -> list[str]:
        return sorted(path.name for path in self.state.glob("raft/*/sm/snapshot.*"))


def wait_for(fact: str, look: Callable[[], object]) -> None:
    deadline = time.monotonic() + PATIENCE_SECONDS
    while time.monotonic() < deadline:
        with contextlib.suppress(OSError):
            if look():
                return
        time.sleep(0.2)
    sys.exit(f"stored_data.py: timed out waiting for {fact}")


@contextlib.contextmanager
def cluster(java: str, program: Path) -> Iterator[list[Node]]:
    nodes = [Node(1, java, program, ["init"])]
    try:
        nodes[0].sync()
        for number in 2, 3:
            _, *join = json.loads(nodes[0].ask("/v1/members/invite", {}))["command"].split()
            nodes.append(Node(number, java, program, [*join, "--yes"]))
            wait_for(f"the vote of node{number}", lambda: len(nodes[0].voters()) == number)
            nodes[-1].sync()
        yield nodes
    finally:
        for node in nodes:
            node.process.send_signal(signal.SIGCONT)
            node.process.terminate()
        for node in nodes:
            node.process.wait()


def make_history(nodes: list[Node], directory: str) -> None:
    """Creates, edits, renames and deletes files in a new directory."""
    first, second, third = nodes
    first.write(f"{directory}/edited.txt", f"{directory}: first\n".encode())
    second.write(f"{directory}/edited.txt", f"{directory}: second\n".encode())
    for node in first, third:
        line = random.Random(directory + node.name).randbytes(50).hex().encode()
        node.write(f"{directory}/large.bin", line * (LARGE_BYTES // len(line)))
    second.write(f"{directory}/deleted.txt", f"{directory}: deleted\n".encode())
    third.write(f"{directory}/old name.txt", f"{directory}: renamed\n".encode())
    here = first.folder / directory
    (here / "deleted.txt").unlink()
    (here / "empty").mkdir()
    (here / "link").symlink_to("edited.txt")
    (here / "old name.txt").rename(here / "neuer Name ä.txt")
    (here / "large.bin").chmod(0o640)
    first.sync()


def make_conflict(nodes: list[Node], path: str) -> None:
    """Edits a file on two nodes, one of which is paused."""
    first, second, _ = nodes
    first.write(path, f"{path}: common\n".encode())
    second.process.send_signal(signal.SIGSTOP)
    for node in first, second:
        (node.folder / path).write_text(f"{path}: by {node.name}\n")
    first.sync(everywhere=False)
    second.process.send_signal(signal.SIGCONT)
    wait_for("the conflict copy", lambda: path.encode() in first.ask("/v1/conflicts"))
    second.sync()


def make_database(node: Node) -> list[str]:
    """Leaves a database whose last transactions are only in its -wal file, and returns its rows."""
    path = node.folder / "app.db"
    with contextlib.closing(sqlite3.connect(path, isolation_level=None)) as database:
        database.executescript("pragma journal_mode=wal; create table guests(name); insert into guests values('Ada')")
    node.sync()
    # The application exits without closing the database, so it runs no checkpoint.
    application = """import os, sqlite3, sys
database = sqlite3.connect(sys.argv[1], isolation_level=None)
database.executescript("insert into guests values('Bob'); insert into guests values('Cy')")
print(*(name for name, in database.execute(sys.argv[2])), flush=True)
os._exit(0)"""
    rows = subprocess.check_output([sys.executable, "-c", application, path, ROWS], text=True).split()
    node.sync()
    return rows


def work(nodes: list[Node]) -> list[str]:
    """Makes similar changes before and after a Raft snapshot, and returns the rows of the database."""
    make_history(nodes, "before")
    make_conflict(nodes, "before/conflict.txt")
    for count in range(2 * SNAPSHOT_ENTRIES):
        if all(node.snapshots() for node in nodes):
            break
        nodes[0].write("counter.txt", f"{count}\n".encode())
    else:
        sys.exit("stored_data.py: the nodes have taken no snapshot")
    last_before = snapshot_index(nodes)
    make_history(nodes, "after")
    make_conflict(nodes, "after/conflict.txt")
    rows = make_database(nodes[0])
    if snapshot_index(nodes) != last_before:
        sys.exit("stored_data.py: a second snapshot has replaced the log entries; raise SNAPSHOT_ENTRIES")
    return rows


def snapshot_index(nodes: list[Node]) -> int:
    """Returns the log index of the newest snapshot. A snapshot's file is named snapshot.TERM_INDEX."""
    return max(int(name.split("_")[1].split(".")[0]) for node in nodes for name in node.snapshots())


def report(node: Node, rows: list[str]) -> dict[str, Any]:
    """Asks the release for its files, their versions, the conflicts and the journal."""
    entries = [json.loads(line) for line in node.ask("/v1/entries").splitlines()]
    journal = json.loads(node.ask("/v1/journal?limit=10000"))["changes"]
    paths = {change["path"] for change in journal if change["type"] != "directory"}
    histories: dict[str, Any] = {}
    contents: dict[str, str] = {}
    for path in sorted(urllib.parse.quote(path) for path in paths - {"before/old name.txt", "after/old name.txt"}):
        histories[path] = json.loads(node.ask(f"/v1/history/{path}"))["revisions"]
        for version in histories[path]:
            if version["type"] == "file" and not version["gone"]:
                target = f"/v1/files/{path}?revision={version['revision']}"
                contents[target] = hashlib.sha256(node.ask(target)).hexdigest()
    conflicts = json.loads(node.ask("/v1/conflicts"))["conflicts"]
    return {"entries": entries, "journal": journal, "histories": histories, "contents": contents,
            "conflicts": conflicts, "rows": rows}


def record(java: str, program: Path, archive: Path) -> None:
    """Runs inside the new namespaces."""
    socket.sethostname("server")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    os.umask(0o022)
    with tempfile.TemporaryDirectory() as home, tempfile.NamedTemporaryFile() as packed:
        # The checkout may be below the mount point, so its directory is opened first.
        os.chdir(archive.parent)
        subprocess.run(["mount", "--bind", home, HOME], check=True)
        with cluster(java, program) as nodes:
            reported = report(nodes[0], work(nodes))
        (HOME / "reported.json").write_text(json.dumps(reported, indent=1))
        # The extended attributes of a folder contain its marker.
        subprocess.run(
            ["tar", "--create", "--gzip", "--file", packed.name, "--format=posix", "--xattrs", "--sort=name"]
            + ["--directory", str(HOME), ".lockstep", "reported.json"]
            + [node.name for node in nodes],
            check=True,
        )
        Path(archive.name).write_bytes(packed.read())


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("commit")
    parser.add_argument("name")
    arguments = parser.parse_args()
    program = subprocess.check_output([ROOT / "scripts/build/released.sh", arguments.commit], text=True).strip()
    jdk = subprocess.check_output(["bash", "-c", '. scripts/build/jdk.sh; echo "$JAVA_HOME"'], cwd=ROOT, text=True)
    archive = ROOT / "src/test/resources/builds" / f"{arguments.name}.tar.gz"
    if "IN_NAMESPACES" not in os.environ:
        os.environ["IN_NAMESPACES"] = "yes"
        os.execvp("unshare", ["unshare", "--mount", "--net", "--uts", sys.executable, *sys.argv])
    record(f"{jdk.strip()}/bin/java", Path(program), archive)
    print(archive)


if __name__ == "__main__":
    main()
