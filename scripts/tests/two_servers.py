#!/usr/bin/env python3
"""Causes the failures in docs/two-servers.md while files are edited on both servers, and checks that nothing is lost.

    sudo scripts/tests/two_servers.py [OLDER_PROGRAM]

The servers and the witness are network namespaces on this machine. If OLDER_PROGRAM is given, the second server runs
that version. In the last scenario, a client requests a page through haproxy and nginx while each server is restarted.
"""

import contextlib
import glob
import os
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time

sys.dont_write_bytecode = True
from servers import NAME_SERVER, Network, Server, await_same, editing, run

MEGABYTE = 1 << 20


def until(fact, holds, seconds=120):
    began = time.time()
    while not holds():
        if time.time() - began > seconds:
            sys.exit(f"not within {seconds} s: {fact}")
        # The pauses grow, because most checks start a program that takes processor time away from the servers.
        time.sleep(min(2, 0.2 + (time.time() - began) / 4))


def says(server, text, *words):
    def holds():
        answer = server.ask(*words)
        return text in " ".join((answer.stdout + answer.stderr).split())
    until(f"{' '.join(words)} on srv{server.number} says '{text}'", holds)


def save(server, name, length):
    with server.may_edit, open(os.path.join(server.folder, name), "wb") as file:
        server.expected[name] = os.urandom(length)
        file.write(server.expected[name])


def agree(server, name, length):
    save(server, name, length)
    # Polling with curl costs much less processor time than polling with a command.
    until(f"srv{server.number} lists {name}", lambda: f'"name":"{name}"' in server.get("/v1/list/"))


def naming(server):
    return "--id", f"srv{server.number}", "--folder", server.folder, "--listen", f"srv{server.number}:8001"


class Site:
    def __init__(self, home):
        self.home = home
        self.network = Network()
        self.one, self.two, self.witness = self.all = [Server(self.network, home, i) for i in (1, 2, 3)]
        self.servers = self.all[:2]

    def invitation(self):
        answer = self.one.ask("invite")
        assert answer.returncode == 0, answer.stderr
        return answer.stdout.split()[1:]

    def found(self):
        self.one.start("init", *naming(self.one))
        self.one.await_ready()
        says(self.witness, "a witness is for two servers", *self.invitation(), "--witness", *naming(self.witness))
        self.two.start(*self.invitation(), *naming(self.two))
        says(self.one, "srv2:8001 votes", "members")

    def deposited(self):
        return glob.glob(self.witness.home + "/.lockstep/shared/staged/01*")

    def one_of_two_is_away(self):
        self.two.end(signal.SIGKILL)
        save(self.one, "alone", MEGABYTE)
        says(self.one, "srv2 is offline. You can keep working", "status")
        assert self.one.is_ready()
        self.one.end(signal.SIGKILL)
        self.one.start("node")
        self.one.await_ready()
        self.two.start("node")

    def witness_joins(self):
        self.witness.start(*self.invitation(), "--witness", *naming(self.witness))
        says(self.one, "srv3:8001 witness", "members")
        # The edits are paused, because `status` would otherwise report a lagging member instead of this summary.
        with self.one.may_edit, self.two.may_edit:
            for server in (self.one, self.witness):
                says(server, "2 servers and a witness", "status")
        for words in (["restore", "alone"], ["rewind", "--to", "1", "--yes"], ["recover", "--yes"]):
            says(self.witness, "srv3 is a witness", *words)

    def nothing_fails(self):
        def received():
            return int(subprocess.check_output(
                ["ip", "netns", "exec", self.witness.space, "cat", "/sys/class/net/eth0/statistics/rx_bytes"]))
        with self.one.may_edit, self.two.may_edit:
            await_same(self.servers)
            before = received()
            path = os.path.join(self.one.folder, "film")
            run("dd", "if=/dev/urandom", "of=" + path, "bs=1M", "count=20", "status=none")
            says(self.one, "film", "ls")
            taken = received() - before
            assert self.two.ask("verify").returncode == 0
        os.remove(path)
        print(f"  the witness received {taken} bytes for 20 MiB")
        assert taken < MEGABYTE

    def leader_is_killed(self):
        until("srv2 leads", lambda: self.one.ask("transfer-leader", "srv2").returncode == 0)
        self.two.end(signal.SIGKILL)
        agree(self.one, "after-the-leader", 100)
        self.two.start("node")

    def servers_fail_in_turn(self):
        self.two.end(signal.SIGKILL)
        agree(self.one, "large", 10 * MEGABYTE)
        agree(self.one, "small", 20_000)
        # These edits are enough to make every member compact its Raft log.
        for number in range(250):
            save(self.one, "counter", number)
            time.sleep(0.02)
        assert self.deposited()
        self.one.end(signal.SIGKILL)
        self.two.start("node")
        for name in ("large", "small"):
            until(f"{name} comes from the witness", lambda: self.two.files().get(name) == self.one.expected[name])
        agree(self.two, "without-the-first", MEGABYTE)
        self.one.start("node")

    def server_is_cut_off(self):
        self.network.connect("port2", False)
        agree(self.one, "cut-off", 3 * MEGABYTE)
        self.network.connect("port2", True)

    def witness_fails_then_a_server(self):
        self.witness.end(signal.SIGKILL)
        agree(self.two, "without-the-witness", MEGABYTE)
        self.witness.start("node")
        self.witness.await_ready()
        self.two.end(signal.SIGKILL)
        agree(self.one, "with-the-witness", MEGABYTE)
        self.two.start("node")

    def all_stop_and_the_newer_server_stays_away(self):
        self.two.end(signal.SIGTERM)
        agree(self.one, "last", 100)
        for server in (self.one, self.witness):
            server.end(signal.SIGTERM)
        for server in (self.witness, self.two):
            server.start("node")
        until("the last edit arrives", lambda: os.path.exists(self.two.folder + "/last"))
        self.one.start("node")

    def witness_is_full(self):
        filler = self.witness.home + "/filler"
        run("fallocate", "-l", str(shutil.disk_usage(self.witness.home).free - 60 * MEGABYTE), filler)
        self.two.end(signal.SIGKILL)
        save(self.one, "waits", MEGABYTE)
        says(self.one, "is waiting for disk space", "status")
        agree(self.one, "goes-on", 100)
        says(self.one, "The disk of srv3 is nearly full", "status")
        assert "waits" not in self.one.ask("ls").stdout
        os.remove(filler)
        says(self.one, "waits", "ls")
        self.two.start("node")

    def witness_drops_its_copies(self):
        large = max(self.deposited(), key=os.path.getsize)
        until("the witness drops a content", lambda: not os.path.exists(large))

    def servers_restart_behind_a_load_balancer(self):
        with contextlib.ExitStack() as running:
            def start(number, config, *command):
                path = f"{self.home}/{number}.conf"
                with open(path, "w") as file:
                    file.write(config)
                process = subprocess.Popen(["ip", "netns", "exec", self.network.space(number), *command, path], stderr=subprocess.DEVNULL)
                running.callback(process.kill)
                return process

            def web(server):
                return start(server.number, f"""daemon off; master_process off; pid {server.home}.pid; error_log stderr; events {{}}
                    http {{ access_log off; server {{ listen 80; root {server.folder};
                    location = /readyz {{ proxy_pass http://127.0.0.1:9001; }} }} }}""", "nginx", "-c")

            def visit():
                return subprocess.run(["ip", "netns", "exec", self.network.space(NAME_SERVER), "curl", "-sf", "--noproxy", "*",
                                       "http://127.0.0.1/small"], capture_output=True).stdout == self.one.expected["small"]

            webs = [web(server) for server in self.servers]
            def is_served_by(name: str) -> bool:
                with contextlib.suppress(OSError), socket.socket(socket.AF_UNIX) as admin:
                    admin.connect(f"{self.home}/haproxy")
                    admin.sendall(b"show stat\n")
                    return any(row.startswith(f"site,{name},") and ",UP," in row for row in admin.makefile())
                return False

            def visiting(condition: bool) -> bool:
                visits.extend(visit() for _ in range(5))
                return condition

            start(NAME_SERVER, f"""global
                stats socket {self.home}/haproxy
                listen site
                mode http
                timeout check 30s
                bind 127.0.0.1:80
                option httpchk GET /readyz
                option redispatch 1
                retry-on all-retryable-errors
                server one 10.9.0.1:80 check inter 1s
                server two 10.9.0.2:80 check inter 1s\n""", "haproxy", "-f")
            until("the site is up", lambda: visit() and is_served_by("one") and is_served_by("two"))
            visits = []
            for server, process, name in zip(self.servers, webs, ("one", "two")):
                process.kill()
                server.end(signal.SIGTERM)
                until(f"the load balancer takes {name} out", lambda: visiting(not is_served_by(name)))
                server.start("node")
                web(server)
                until(f"the load balancer takes {name} back", lambda: visiting(server.is_ready() and is_served_by(name)))
            print(f"  {visits.count(False)} of {len(visits)} requests failed")
            assert all(visits)

    def failures(self):
        return [self.one_of_two_is_away, self.witness_joins, self.nothing_fails, self.leader_is_killed, self.servers_fail_in_turn,
                self.server_is_cut_off, self.witness_fails_then_a_server, self.all_stop_and_the_newer_server_stays_away,
                self.witness_is_full, self.witness_drops_its_copies, self.servers_restart_behind_a_load_balancer]

    def close(self):
        for server in self.all:
            if hasattr(server, "process"):
                server.end(signal.SIGKILL)
            server.unmount()
        self.network.close()


def main():
    small_log = "-Dlockstep.snapshotTriggerEntries=50 -Dlockstep.segmentBytesMax=65536"
    os.environ["LOCKSTEP_JAVA_OPTS"] = f"{os.environ.get('LOCKSTEP_JAVA_OPTS', '')} {small_log}"
    home = tempfile.mkdtemp(prefix="lockstep-two-servers.")
    print(f"kept if anything fails: {home}", flush=True)
    with contextlib.closing(Site(home)) as site:
        site.two.program = sys.argv[1] if len(sys.argv) > 1 else site.two.program
        site.found()
        for number, failure in enumerate(site.failures()):
            is_over = threading.Event()
            threads = [threading.Thread(target=editing, args=(server, 10 * number + server.number, is_over)) for server in site.servers]
            began = time.time()
            for thread in threads:
                thread.start()
            try:
                failure()
            finally:
                is_over.set()
                for thread in threads:
                    thread.join()
            await_same(site.servers)
            print(f"{failure.__name__.replace('_', ' '):45} holds, {time.time() - began:.0f} s", flush=True)
    shutil.rmtree(home)


if __name__ == "__main__":
    main()
