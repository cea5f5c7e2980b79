"""Provides simulated servers for the other scripts in this directory, and programs that edit files on them.

Each server is a network namespace on this machine with its own disk.
"""

import math
import os
import random
import shutil
import signal
import subprocess
import sys
import threading
import time

HERE = os.path.dirname(os.path.realpath(__file__))
PROGRAM = os.environ.get("LOCKSTEP", os.path.join(HERE, "..", "..", "lockstep"))
SERVERS = (1, 2, 3)
NAME_SERVER = 4
TREES = 3
FILE_BYTES_MAX = 4 << 20


def run(*words):
    subprocess.run(words, check=True)


def size(chance, median, sigma):
    return min(FILE_BYTES_MAX, int(chance.lognormvariate(math.log(median), sigma)))


def photo_album(chance):
    for i in range(chance.randrange(1, 100)):
        yield f"IMG_{i:04}.JPG", size(chance, 100_000, 1)
        yield f".thumbnails/IMG_{i:04}.JPG", size(chance, 12_000, 0.6)


def node_modules(chance):
    for i in range(chance.randrange(1, 30)):
        yield f"@org/module{i}/package.json", size(chance, 1_500, 0.5)
        for k in range(chance.randrange(1, 12)):
            yield f"@org/module{i}/node_modules/inner/lib/{k}.js", size(chance, 2_500, 1.5)


def office_share(chance):
    for i in range(chance.randrange(1, 30)):
        directory = f"Müller & Söhne/Angebote {2020 + i % 5}"
        yield f"{directory}/Übersicht ({i}).xlsx", size(chance, 25_000, 1.4)
        yield f"{directory}/{'Protokoll ' * chance.randrange(1, 24)}{i}.docx", size(chance, 40_000, 1.2)


class Network:
    """A switch, a namespace for each server, and a name server that never answers."""

    def __init__(self, hosts=SERVERS):
        self.hosts = hosts
        self.name = f"lktr{os.getpid()}"
        run("ip", "netns", "add", self.name)
        run("ip", "-n", self.name, "link", "add", "hub", "type", "bridge")
        run("ip", "-n", self.name, "link", "set", "hub", "up")
        for i in (*hosts, NAME_SERVER):
            space = self.space(i)
            os.makedirs(f"/etc/netns/{space}")
            with open(f"/etc/netns/{space}/resolv.conf", "w") as file:
                file.write(f"nameserver 10.9.0.{NAME_SERVER}\n")
            run("ip", "netns", "add", space)
            run("ip", "-n", self.name, "link", "add", f"port{i}", "type", "veth", "peer", "name", "eth0", "netns", space)
            run("ip", "-n", self.name, "link", "set", f"port{i}", "master", "hub", "up")
            run("ip", "-n", space, "address", "add", f"10.9.0.{i}/24", "dev", "eth0")
            for device in ("lo", "eth0"):
                run("ip", "-n", space, "link", "set", device, "up")
            run("ip", "-n", space, "route", "add", "default", "via", "10.9.0.254")
        self.names_are_known(True)
        self.silent = subprocess.Popen(
            ["ip", "netns", "exec", self.space(NAME_SERVER), sys.executable, "-c",
             "import signal, socket; s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM);"
             f"s.bind(('10.9.0.{NAME_SERVER}', 53)); signal.pause()"])

    def space(self, server):
        return f"{self.name}-{server}"

    def connect(self, link, is_up):
        run("ip", "-n", self.name, "link", "set", link, "up" if is_up else "down")

    def names_are_known(self, are_known):
        names = "".join(f"10.9.0.{i} srv{i}\n" for i in self.hosts) if are_known else ""
        for i in self.hosts:
            # The file is rewritten in place, because running processes see it through a bind mount.
            with open(f"/etc/netns/{self.space(i)}/hosts", "w") as file:
                file.write("127.0.0.1 localhost\n" + names)

    def close(self):
        self.silent.kill()
        self.silent.wait()
        for i in (*self.hosts, NAME_SERVER):
            subprocess.run(["ip", "netns", "del", self.space(i)])
            shutil.rmtree(f"/etc/netns/{self.space(i)}", ignore_errors=True)
        subprocess.run(["ip", "netns", "del", self.name])


class Server:
    """A node, together with a simulated program that continuously edits its own files in the folder."""

    # On a busy machine, a node may need its whole shutdown timeout.
    STOP_SECONDS = 90

    def __init__(self, network, home, number, disk_size="2G"):
        self.space = network.space(number)
        self.program = PROGRAM
        self.launcher = []
        self.number = number
        self.home = os.path.join(home, f"srv{number}")
        self.folder = os.path.join(self.home, "shared")
        self.environment = dict(os.environ, LOCKSTEP_CONFIG=os.path.join(self.home, "lockstep.toml"))
        self.expected = {}
        self.edits = 0
        self.may_edit = threading.Lock()
        self.disk = self.home + ".disk"
        run("truncate", f"--size={disk_size}", self.disk)
        run("mkfs.ext4", "-q", "-F", "-m0", "-Jsize=16", "-Elazy_itable_init=1,lazy_journal_init=1,nodiscard", self.disk)
        os.makedirs(self.home)
        self.mount()
        os.makedirs(self.folder)
        self.log = open(self.home + ".log", "ab")

    def mount(self):
        run("mount", "-o", "loop,noinit_itable", self.disk, self.home)

    def unmount(self):
        run("umount", self.home)

    def start(self, *words):
        command = ["ip", "netns", "exec", self.space, *self.launcher, self.program, *words]
        self.process = subprocess.Popen(
            command, env=self.environment, stdin=subprocess.DEVNULL, stdout=self.log, stderr=self.log,
            # A shell starts background jobs with SIGINT ignored, and the node would inherit that setting.
            preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL))

    def ask(self, *words, seconds=60):
        return subprocess.run(
            ["ip", "netns", "exec", self.space, self.program, *words],
            env=self.environment, capture_output=True, text=True, timeout=seconds)

    def get(self, route):
        """Returns the body of a successful response, and an empty string after a failure."""
        return subprocess.run(
            ["ip", "netns", "exec", self.space, "curl", "-sf", "-m", "5", "--noproxy", "*", f"http://127.0.0.1:9001{route}"],
            stdout=subprocess.PIPE, text=True).stdout

    def is_ready(self):
        return bool(self.get("/readyz"))

    def await_ready(self):
        until = time.time() + 90
        while not self.is_ready():
            if time.time() > until or self.process.poll() is not None:
                sys.exit(f"srv{self.number} does not get ready")
            time.sleep(0.3)

    def signal(self, number):
        self.process.send_signal(number)

    def end(self, *signals):
        for number in signals:
            self.signal(number)
            time.sleep(0.05)
        self.process.wait(self.STOP_SECONDS)

    def edit_tree(self, chance):
        """Creates, moves in, renames, edits or deletes one directory tree that only this server changes."""
        top = f"srv{self.number}-tree{chance.randrange(TREES)}"
        with self.may_edit:
            self.edits += 1
            there = sorted(name for name in self.expected if name.startswith(top + "/"))
            kind = chance.random()
            if not there:
                is_moved = kind < 0.5
                target = os.path.join(self.home if is_moved else self.folder, top)
                for name, length in chance.choice((photo_album, node_modules, office_share))(chance):
                    self.expected[f"{top}/{name}"] = content = chance.randbytes(length)
                    os.makedirs(os.path.dirname(os.path.join(target, name)), exist_ok=True)
                    with open(os.path.join(target, name), "wb") as file:
                        file.write(content)
                if is_moved:
                    os.rename(target, os.path.join(self.folder, top))
            elif kind < 0.2:
                shutil.rmtree(os.path.join(self.folder, top))
                for name in there:
                    del self.expected[name]
            elif kind < 0.4:
                other = f"srv{self.number}-tree{chance.randrange(TREES)}"
                if not os.path.exists(os.path.join(self.folder, other)):
                    os.rename(os.path.join(self.folder, top), os.path.join(self.folder, other))
                    for name in there:
                        self.expected[other + name[len(top):]] = self.expected.pop(name)
            else:
                name = chance.choice(there)
                self.expected[name] = content = chance.randbytes(size(chance, 30_000, 1))
                with open(os.path.join(self.folder, name), "wb") as file:
                    file.write(content)

    def edit(self, chance):
        """Writes, appends to, replaces, renames or deletes one file that only this server changes."""
        name = f"srv{self.number}-{chance.randrange(40)}"
        path = os.path.join(self.folder, name)
        with self.may_edit:
            self.edits += 1
            text = f"edit {self.edits} of srv{self.number}\n".encode() * chance.randrange(1, 30)
            kind = chance.random()
            if kind < 0.1 and name in self.expected:
                os.remove(path)
                del self.expected[name]
            elif kind < 0.2 and name in self.expected:
                other = f"srv{self.number}-renamed-{chance.randrange(10)}"
                os.rename(path, os.path.join(self.folder, other))
                self.expected[other] = self.expected.pop(name)
            elif kind < 0.35 and name in self.expected:
                with open(path, "ab") as file:
                    file.write(text)
                self.expected[name] += text
            elif kind < 0.6:
                with open(path, "wb") as file:
                    file.write(text)
                self.expected[name] = text
            else:
                with open(path + ".tmp", "wb") as file:
                    file.write(text)
                os.rename(path + ".tmp", path)
                self.expected[name] = text

    def files(self):
        found = {}
        for directory, directories, names in os.walk(self.folder):
            if directory == self.folder and ".lockstep" in directories:
                directories.remove(".lockstep")
            for name in names:
                path = os.path.join(directory, name)
                try:
                    with open(path, "rb") as file:
                        found[os.path.relpath(path, self.folder)] = file.read()
                except FileNotFoundError:
                    found[os.path.relpath(path, self.folder)] = None
        return found


def differences(servers):
    expected = {name: text for server in servers for name, text in server.expected.items()}
    told = []
    for server in servers:
        files = server.files()
        for name in sorted(expected.keys() | files.keys()):
            if expected.get(name) != files.get(name):
                told.append(f"srv{server.number}: {name} is {str(files.get(name))[:40]!r},"
                            f" expected {str(expected.get(name))[:40]!r}")
    return told


def confirm_deletions(servers: list[Server]) -> None:
    """Confirms halted deletions, as an administrator would.

    A node halts deletions if the simulated program has deleted more than half of the files while the node was down. If
    the node wrongly considers files missing, the confirmation deletes them everywhere and the comparison fails.
    """
    for server in servers:
        if "entries are missing" in " ".join(server.ask("status").stdout.split()):
            print(f"  srv{server.number} has halted deletions, which are confirmed", flush=True)
            server.ask("resume", "--deletions")


def await_same(servers):
    """Waits until all folders contain exactly the expected files, and returns the number of seconds that this took."""
    began = time.time()
    while found := differences(servers):
        if time.time() - began > 120:
            sys.exit("still not the same after 2 minutes:\n" + "\n".join(found[:20]))
        if time.time() - began > 20:
            confirm_deletions(servers)
        time.sleep(0.05 + (time.time() - began) / 4)
    return time.time() - began


def editing(server, seed, is_over):
    chance = random.Random(seed)
    while not is_over.is_set():
        if chance.random() < 0.03:
            server.edit_tree(chance)
        else:
            server.edit(chance)
        # The pause grows with the system load, so that the edits do not starve the nodes of processor time.
        is_over.wait(chance.uniform(0.02, 0.2) * max(1, 2 * os.getloadavg()[0] / os.cpu_count()))
