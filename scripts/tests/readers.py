#!/usr/bin/env python3
"""Tests joining a cluster as described in docs/readers.md and docs/moving.md, and prints measurements.

    sudo scripts/tests/readers.py [READERS [FILES]]

The nodes are real processes. The leader has its own network namespace, so that its traffic can be counted. All other
nodes share a second namespace.
"""

import concurrent.futures
import contextlib
import glob
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time

sys.dont_write_bytecode = True
from servers import PROGRAM, Network, run
from two_servers import MEGABYTE, until

READERS, FILES = (int(number) for number in (sys.argv[1:] + ["10", "10000"][len(sys.argv) - 1:]))
# The number of web pages in a joining folder. Two thirds of their names also exist in the cluster.
PAGES = FILES * 15 // 100
FILM_MEBIBYTES = max(20, FILES * 6 // 1000)


class Node:
    def __init__(self, site, name):
        self.name = name
        self.host = 2 if site.nodes else 1
        self.port = 8001 + len(site.nodes)
        self.space = site.network.space(self.host)
        self.folder = f"{site.home}/{name}"
        self.log = self.folder + ".log"
        self.environment = dict(os.environ, LOCKSTEP_CONFIG=self.folder + ".toml")
        self.process = None
        os.mkdir(self.folder)
        site.nodes.append(self)

    def start(self, *words):
        with open(self.log, "w") as log:
            self.process = subprocess.Popen(["ip", "netns", "exec", self.space, PROGRAM, *words], env=self.environment,
                                            stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def set_up(self, *words):
        self.start(*words, "--id", self.name, "--folder", self.folder, "--listen", f"10.9.0.{self.host}:{self.port}",
                   "--http", f"127.0.0.1:{self.port + 1000}")

    def await_line(self, text):
        def holds():
            with open(self.log) as log:
                said = log.read()
            assert text in said or self.process.poll() is None, said
            return text in said
        until(f"{self.name} says '{text}'", holds, 900)

    def ask(self, *words):
        answer = subprocess.run(["ip", "netns", "exec", self.space, PROGRAM, *words], env=self.environment,
                                capture_output=True, text=True)
        return answer.returncode, answer.stdout + answer.stderr

    def done(self, *words):
        status, said = self.ask(*words)
        assert status == 0, said
        return said

    def end(self):
        if self.process:
            self.process.send_signal(signal.SIGKILL)
            self.process.wait()

    def write(self, name, content):
        os.makedirs(os.path.dirname(f"{self.folder}/{name}"), exist_ok=True)
        with open(f"{self.folder}/{name}", "wb") as file:
            file.write(content)

    def read(self, name):
        with contextlib.suppress(FileNotFoundError), open(f"{self.folder}/{name}", "rb") as file:
            return file.read()

    def undone(self):
        kept = glob.glob(f"{os.path.dirname(self.folder)}/.lockstep/{self.name}/undone/*/**", recursive=True)
        return [path for path in kept if os.path.isfile(path)]


class Site:
    def __init__(self, home):
        self.home = home
        self.network = Network()
        self.nodes = []
        self.first = Node(self, "server1")
        self.readers = []

    def join(self, node, *words):
        node.set_up(*self.first.done("invite").split()[1:], "--yes", *words)
        return node

    def joined(self, node, *words):
        self.join(node, *words).await_line("lockstep: done:")
        return node

    def require_same(self, nodes):
        self.first.done("sync", "--all", "--timeout", "10m")
        for node in nodes:
            run("diff", "-r", self.first.folder, node.folder)

    def older_copy(self, name, text):
        node = Node(self, name)
        for number in range(PAGES):
            node.write(f"site/{number % 10}/{number}.html", text + b" %d" % number)
        return node

    def older_copies_join(self):
        self.first.set_up("init")
        self.first.await_line(" runs: ")
        for number in range(PAGES * 2 // 3):
            self.first.write(f"site/{number % 10}/{number}.html", b"new %d" % number)
        self.first.done("sync")
        second = self.joined(self.older_copy("server2", b"old"), "--theirs")
        self.require_same([second])
        assert self.first.read("site/0/0.html") == b"new 0" and not self.first.read(f"site/{(PAGES - 1) % 10}/{PAGES - 1}.html")
        assert len(second.undone()) == PAGES and not self.first.done("conflicts")
        assert self.first.done("cat", self.undone_version("site/0/0.html")) == "old 0"
        second.write("site/after", b"an ordinary edit")
        until("the edit arrives", lambda: self.first.read("site/after"))

        third = self.joined(self.older_copy("server3", b"ours"), "--ours")
        third.done("sync", "--all")
        self.require_same([second, third])
        assert self.first.read("site/0/0.html") == b"ours 0" and not self.first.done("conflicts")
        self.first.done("restore", "site/0/0.html")
        until("the version before is back", lambda: third.read("site/0/0.html") == b"new 0")

    def readers_join_during_a_burst(self):
        self.readers = [Node(self, f"reader{number}") for number in range(1, READERS + 1)]
        with concurrent.futures.ThreadPoolExecutor(READERS) as pool:
            list(pool.map(lambda reader: self.join(reader, "--reader"), self.readers))
        for number in range(FILES):
            self.first.write(f"burst/{number // 100}/{number}", os.urandom(number % 8000 if number % 50 else 200_000))
        for reader in self.readers:
            reader.await_line("lockstep: done:")
        self.require_same(self.readers)
        print(self.first.done("status"))

    def large_file_is_passed_on(self):
        def sent():
            return int(subprocess.check_output(
                ["ip", "netns", "exec", self.first.space, "cat", "/sys/class/net/eth0/statistics/tx_bytes"]))
        until("server1 leads", lambda: self.first.ask("transfer-leader", "server1")[0] == 0)
        before = sent()
        self.first.write("film", os.urandom(FILM_MEBIBYTES * MEGABYTE))
        self.require_same(self.readers)
        print(f"  the leader sent {(sent() - before) // MEGABYTE} MiB for {FILM_MEBIBYTES} MiB to 2 servers and {len(self.readers)} readers")

    def changes_on_a_reader_are_undone(self):
        reader = self.readers[0]
        reader.write("site/0/0.html", b"defaced")
        reader.write("site/new/shell.php", b"uploaded")
        os.rename(reader.folder + "/site/1", reader.folder + "/one")
        shutil.rmtree(reader.folder + "/site/2")
        until("the reader is the same again", lambda: reader.ask("verify")[0] == 0)
        self.require_same([reader])
        assert sorted(open(path).read() for path in reader.undone()) == ["defaced", "uploaded"]
        assert "only receives" in reader.ask("restore", "site/0/0.html")[1]
        upload = self.undone_version("site/new/shell.php")
        assert reader.done("cat", upload) == self.first.done("cat", upload) == "uploaded"
        assert "undone" in self.first.done("journal") and "reader1 undone: 2 copies" in reader.done("status")
        self.first.done("restore", upload)
        until("the upload is back", lambda: reader.read("site/new/shell.php") == b"uploaded")

    def undone_version(self, name):
        def lines():
            status, said = self.first.ask("log", "--json", name)
            return [line for line in json.loads(said)["revisions"] if line["what"] == "undone"] if status == 0 else []
        until(f"{name} has a line", lines)
        line = lines()[0]
        assert line["heldBy"] == [line["node"]], line
        return f"{name}@{line['revision']}"

    def added_line_outlives_a_kill_and_is_restored(self):
        reader, base = self.readers[0], b"an old line\n" * 100_000
        self.first.write("app.log", base)
        until("the log arrives", lambda: reader.read("app.log") == base)
        with open(reader.folder + "/app.log", "ab") as log:
            log.write(b"a new line\n")
        until("the line is undone", lambda: reader.read("app.log") == base)
        reader.end()
        self.first.write("app.log", b"rotated")
        reader.start("node")
        until("the reader has the next log", lambda: reader.read("app.log") == b"rotated")
        assert [open(path).read() for path in reader.undone() if "app.log" in path] == ["a new line\n"]
        assert len(base) + 11 not in map(os.path.getsize, glob.glob(f"{self.home}/.lockstep/{reader.name}/history/01*"))
        version = self.undone_version("app.log")
        assert self.first.done("cat", version) == base.decode() + "a new line\n"
        self.first.done("restore", version)
        until("the line is back", lambda: reader.read("app.log") == base + b"a new line\n")

    def reader_is_off_while_members_change(self):
        reader = self.readers[0]
        reader.end()
        assert "undone" in self.first.done("log", "app.log")
        fourth = self.joined(self.older_copy("server4", b"merged"))
        fourth.done("sync", "--all", "--timeout", "5m")
        assert f"{PAGES} conflicts are settled" in self.first.done("conflicts", "settle", "--keep", "file", "--node", "server4")
        self.first.done("members", "remove", "server2")
        writer = self.joined(Node(self, "laptop"), "--reader", "--writes")
        writer.write("from the laptop", os.urandom(MEGABYTE))
        writer.done("sync")
        print(self.first.done("status", "--check"))
        reader.start("node")
        reader.await_line(" runs: ")
        until("the reader has caught up", lambda: reader.read("from the laptop"), 600)
        self.require_same([reader, fourth, writer])

    def close(self):
        for node in self.nodes:
            node.end()
        self.network.close()


def main():
    home = tempfile.mkdtemp(prefix="lockstep-readers.")
    print(f"kept if anything fails: {home}", flush=True)
    with contextlib.closing(Site(home)) as site:
        for step in (site.older_copies_join, site.readers_join_during_a_burst, site.large_file_is_passed_on,
                     site.changes_on_a_reader_are_undone, site.added_line_outlives_a_kill_and_is_restored,
                     site.reader_is_off_while_members_change):
            began = time.time()
            step()
            print(f"{step.__name__.replace('_', ' '):45} holds, {time.time() - began:.0f} s", flush=True)
    shutil.rmtree(home)


if __name__ == "__main__":
    main()
