"""Sets up each system so that it replicates one folder to two others. Creating an object starts the system."""
import json
import re
import subprocess
from pathlib import Path
from xml.etree import ElementTree

from processes import Failure, free_ports, is_listening, output, require, start_daemon, stop_daemons, wait_until


class System:
    title: str
    setup: str  # Describes the configuration to the reader of the table.

    def __init__(self, program: str, work: Path) -> None:
        self.program = program
        self.work = work
        self.folders = [work / f"folder{number}" for number in range(3)]
        for folder in self.folders:
            folder.mkdir()
        self.start()

    @staticmethod
    def version(program: str) -> str:
        """Returns the version, or fails with advice if a required program is missing."""
        raise NotImplementedError

    def start(self) -> None:
        raise NotImplementedError

    def tune_for_bulk(self) -> None:
        """Is called once, after the small edits."""

    def origin(self) -> Path:
        """Returns the folder in which the next workload makes its changes."""
        return self.folders[0]

    def push(self) -> list[subprocess.Popen[bytes]]:
        """Starts the commands that a user has to run after a change."""
        return []


def version_number(program: str) -> str:
    number = re.search(r"\d+\.\d+[\w.-]*", output(program, "--version"))
    if not number:
        raise Failure(f"{program} --version printed no version")
    return number[0]


class Lockstep(System):
    title = "Lockstep"
    setup = "three nodes with keys and default settings; the changes are made on a follower"

    @staticmethod
    def version(program: str) -> str:
        require(program, "pass the path of the Lockstep program with --launcher")
        return version_number(program)

    def start(self) -> None:
        self.add_node(0, "init")
        for number in (1, 2):
            invitation = re.search(r"lockstep join (\S+) (\S+)", self.ask(0, "invite"))
            if not invitation:
                raise Failure("lockstep invite printed no join command")
            self.add_node(number, "join", *invitation.groups())
        wait_until(lambda: self.count_voters() == 3, "three voters")

    def count_voters(self) -> int:
        return len([member for member in json.loads(self.ask(0, "members", "--json"))["members"] if member["votes"]])

    def add_node(self, number: int, *command: str) -> None:
        listen, http = free_ports(2)
        node = self.work / f"node{number}"
        start_daemon(node.with_suffix(".log"), self.program, *command, "--id", node.name, "--config", f"{node}.toml",
                     "--folder", self.folders[number], "--state", node,
                     "--listen", f"127.0.0.1:{listen}", "--http", f"127.0.0.1:{http}")
        wait_until(lambda: is_listening(http) and self.is_healthy(number), f"the start of {node.name}")

    def is_healthy(self, number: int) -> bool:
        try:
            return bool(json.loads(self.ask(number, "status", "--json"))["inSync"])
        except Failure:
            return False  # The command fails until the node has started.

    def ask(self, number: int, *command: str) -> str:
        return output(self.program, *command, "--config", self.work / f"node{number}.toml")

    def origin(self) -> Path:
        return self.folders[2 if json.loads(self.ask(1, "status", "--json"))["role"] == "leader" else 1]


class Rsync(System):
    title = "rsync"
    setup = "`rsync -a --delete` to both targets at once, started right after each change, through open ssh connections"
    ssh = "ssh -F /run/sshd-compare/client"

    @staticmethod
    def version(program: str) -> str:
        for needed in ("rsync", "/usr/sbin/sshd"):
            require(needed, "install it with: apt install rsync openssh-server")
        return version_number(program)

    def start(self) -> None:
        """Starts sshd, and one shared connection for each target. /run is private to the namespace."""
        keys, (port,) = Path(self.ssh.split()[-1]).parent, free_ports(1)
        keys.mkdir()
        Path("/run/sshd").mkdir()
        for key in ("host", "user"):
            output("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", keys / key)
        (keys / "known").write_text("compare " + (keys / "host.pub").read_text())
        # Without PAM, sshd refuses a root account whose password is locked.
        (keys / "server").write_text(f"ListenAddress 127.0.0.1:{port}\nHostKey {keys}/host\nPidFile none\nUsePAM yes\n"
                                     f"AuthorizedKeysFile {keys}/user.pub\nAuthenticationMethods publickey\n"
                                     f"PermitUserRC no\nSetEnv HOME={keys}\n")
        (keys / "client").write_text(f"HostName 127.0.0.1\nPort {port}\nIdentityFile {keys}/user\nIdentityAgent none\n"
                                     f"HostKeyAlias compare\nUserKnownHostsFile {keys}/known\nBatchMode yes\n"
                                     f"Ciphers aes128-gcm@openssh.com\nControlPath {keys}/%n\n")
        start_daemon(self.work / "sshd.log", "/usr/sbin/sshd", "-D", "-e", "-f", keys / "server")
        wait_until(lambda: is_listening(port), "the start of sshd")
        for target in self.folders[1:]:
            start_daemon(self.work / "ssh.log", *self.ssh.split(), "-M", "-N", target.name)
            wait_until((keys / target.name).exists, "an ssh connection")

    def targets(self) -> list[str]:
        return [f"{folder.name}:{folder}/" for folder in self.folders[1:]]

    def push(self) -> list[subprocess.Popen[bytes]]:
        command = ["rsync", "-a", "--delete", "-e", self.ssh, f"{self.origin()}/"]
        return [subprocess.Popen([*command, target], stdin=subprocess.DEVNULL) for target in self.targets()]


class Lsyncd(Rsync):
    title = "lsyncd"
    setup = "no delay, with `rsync -a` through open ssh connections"

    @staticmethod
    def version(program: str) -> str:
        require(program, "install it with: apt install lsyncd")
        Rsync.version("rsync")
        return version_number(program)

    def start(self) -> None:
        super().start()
        config = self.work / "lsyncd.lua"
        config.write_text("".join(f"sync {{ default.rsync, source = [[{self.origin()}]], target = [[{target}]], delay = 0,\n"
                                  f"  rsync = {{ archive = true, rsh = [[{self.ssh}]] }} }}\n" for target in self.targets()))
        start_daemon(self.work / "lsyncd.log", self.program, "-nodaemon", config)

    def push(self) -> list[subprocess.Popen[bytes]]:
        return []


class Syncthing(System):
    title = "Syncthing"
    setup = ("three instances at normal priority, with no pull delay and a rescan every 60 s; the watcher delay is 0.01 s "
             "(the minimum) for the small file, and 1 s otherwise, because with 0.01 s Syncthing stays busy after a bulk copy")
    options = {"globalAnnounceEnabled": "false", "localAnnounceEnabled": "false", "relaysEnabled": "false",
               "natEnabled": "false", "stunKeepaliveStartS": "0", "autoUpgradeIntervalH": "0", "urAccepted": "-1",
               "crashReportingEnabled": "false", "setLowPriority": "false"}

    @staticmethod
    def version(program: str) -> str:
        advice = ("get Syncthing 2 from syncthing.net or with `micromamba create -p DIR -c conda-forge 'syncthing>=2'`, "
                  "and pass its path with --syncthing")
        require(program, advice)
        if not (version := version_number(program)).startswith("2."):
            raise Failure(f"{program} has version {version}; {advice}")
        return version

    def start(self) -> None:
        self.ports = {self.work / f"syncthing{number}": port for number, port in enumerate(free_ports(3))}
        for home in self.ports:
            output(self.program, "generate", "--home", home, "--no-port-probing")
        devices = {output(self.program, "device-id", "--home", home).strip(): port for home, port in self.ports.items()}
        for (home, port), folder in zip(self.ports.items(), self.folders):
            self.configure(home / "config.xml", folder, port, devices)
        self.serve(watcher_delay_seconds=0.01)

    def tune_for_bulk(self) -> None:
        """With a delay below 1 s, the watcher of Syncthing 2.0 spins after a tree is copied, which would distort all figures."""
        stop_daemons()
        self.serve(watcher_delay_seconds=1)

    def serve(self, watcher_delay_seconds: float) -> None:
        for home, port in self.ports.items():
            config = ElementTree.parse(home / "config.xml")
            config.findall("folder")[0].set("fsWatcherDelayS", str(watcher_delay_seconds))
            config.write(home / "config.xml")
            start_daemon(home.with_suffix(".log"), self.program, "serve", "--home", home,
                         "--no-browser", "--no-restart", "--no-upgrade")
            # An instance that finds its peers down dials again only much later.
            wait_until(lambda: is_listening(port), f"the start of {home.name}")

    def configure(self, file: Path, path: Path, port: int, devices: dict[str, int]) -> None:
        config = ElementTree.parse(file)
        root = config.getroot()
        (folder,), (gui,), (own_device,) = (root.findall(name) for name in ("defaults/folder", "gui", "device"))
        gui.set("enabled", "false")
        for name, value in {**self.options, "listenAddress": f"tcp://127.0.0.1:{port}"}.items():
            root.findall(f"options/{name}")[0].text = value
        folder = ElementTree.fromstring(ElementTree.tostring(folder))
        # The rescan finds changes that the watcher misses.
        folder.attrib.update(id="compare", path=str(path), rescanIntervalS="60")
        folder.findall("pullerDelayS")[0].text = "0"
        root.append(folder)
        for device, device_port in devices.items():
            if device != own_device.get("id"):
                ElementTree.SubElement(folder, "device", id=device)
                peer = ElementTree.SubElement(root, "device", id=device)
                ElementTree.SubElement(peer, "address").text = f"tcp://127.0.0.1:{device_port}"
        config.write(file)


SYSTEMS: dict[str, type[System]] = {"lockstep": Lockstep, "lsyncd": Lsyncd, "syncthing": Syncthing, "rsync": Rsync}
