"""Simulates the programs that write on one server in soak.py, and records the states that `sync` has confirmed."""

import contextlib
import dataclasses
import hashlib
import http.client
import json
import os
import random
import re
import shutil
import socket
import threading
from collections.abc import Iterator
from typing import Any

from servers import node_modules, office_share, photo_album

MEGABYTE = 1 << 20
# Each tuple is a cumulative share of the files and their size range. The ranges cover the four transfer methods: inside
# the Raft log, in batches, with deltas, and over a stream.
SIZES = ((0.55, 100, 32 << 10), (0.93, 32 << 10, MEGABYTE), (0.99, MEGABYTE, 8 * MEGABYTE), (1, 8 * MEGABYTE, 20 * MEGABYTE))
FILES_MAX = 12
TREE_FILES_MAX = 30
LOG_BYTES_MAX = 3 * MEGABYTE
COMMON, COMMON_FILES = "common", 4
CONFLICT_MARK = re.compile(r" \(conflict [^)]*\)")


def digest(content: bytes) -> str:
    return hashlib.sha256(content).hexdigest()


@dataclasses.dataclass(frozen=True)
class Folder:
    """One replicated folder on one server, and the API of its node."""

    path: str

    @property
    def state(self) -> str:
        return os.path.join(os.path.dirname(self.path), ".lockstep", os.path.basename(self.path))

    def request(self, path: str, body: dict[str, Any] | None = None, seconds: float = 30) -> tuple[int, bytes]:
        """Returns the HTTP status and the body of the response. The status is 0 if the node does not respond."""
        connection = http.client.HTTPConnection("localhost")
        connection.sock = socket.socket(socket.AF_UNIX)
        with contextlib.closing(connection):
            try:
                connection.sock.settimeout(seconds)
                connection.sock.connect(os.path.join(self.state, "api.sock"))
                connection.request("GET" if body is None else "POST", path, None if body is None else json.dumps(body),
                                   {"Content-Type": "application/json"})
                answer = connection.getresponse()
                return answer.status, answer.read()
            except (OSError, http.client.HTTPException):
                return 0, b""

    def ask(self, path: str, body: dict[str, Any] | None = None, seconds: float = 30) -> dict[str, Any]:
        return json.loads(self.request(path, body, seconds)[1] or "{}")

    def read(self, path: str) -> bytes:
        with open(os.path.join(self.path, path), "rb") as file:
            return file.read()

    def digests(self) -> dict[str, str]:
        found = {}
        for directory, _, names in os.walk(self.path):
            for name in names:
                with contextlib.suppress(FileNotFoundError), open(os.path.join(directory, name), "rb") as file:
                    found[os.path.relpath(file.name, self.path)] = digest(file.read())
        return found


@dataclasses.dataclass(frozen=True)
class Confirmed:
    """The state of a path that `sync` has confirmed at a log index.

    The file begins with `size` bytes that have this digest. If the digest is None, the file does not exist.
    """

    index: int
    path: str
    digest: str | None
    size: int
    may_be_longer: bool = False

    def is_shown_by(self, status: int, content: bytes) -> bool:
        if self.digest is None:
            return status == 404
        return status == 200 and digest(content[:self.size] if self.may_be_longer else content) == self.digest


class Writer:
    """Changes files in a directory that only this writer uses, and appends to a log file in it. Thread-safe."""

    def __init__(self, folder: Folder, top: str, seed: int, ledger: list[Confirmed]) -> None:
        self.folder, self.top, self.ledger = folder, top, ledger
        self.chance = random.Random(seed)
        self.files: dict[str, tuple[str, int]] = {}
        self.unconfirmed: set[str] = set()
        self.log, self.lines = "", bytearray()
        self.names = self.changes = 0
        self.is_retired = False
        # After an interruption, a fault may have reverted the unconfirmed changes and the changes to the paths in
        # `doubtful`. See `recover`.
        self.is_interrupted = False
        self.doubtful: set[str] = set()
        self.confirmed_lines = b""
        self.rival = Rival(folder, seed, ledger)
        self.changing, self.appending = threading.RLock(), threading.RLock()

    def expected(self) -> dict[str, str]:
        return {path: state[0] for path, state in self.files.items()} | ({self.log: digest(self.lines)} if self.log else {})

    @contextlib.contextmanager
    def paused(self) -> Iterator[None]:
        with self.changing, self.appending, self.rival.saving:
            yield

    def is_working(self) -> bool:
        return not self.is_retired and not self.is_interrupted

    def unsettled(self) -> set[str]:
        """Returns the paths whose last change may not be committed yet."""
        return self.unconfirmed | {self.log}

    def recover(self, folder: Folder) -> None:
        """Adopts the files in an idle folder after an interruption. Confirmed files must be unchanged."""
        doubtful = self.doubtful | self.unsettled()
        found = {path: known for path, known in folder.digests().items() if path.startswith(self.top + "/")}
        lines = folder.read(self.log) if self.log in found else b""
        assert lines.startswith(self.confirmed_lines) or self.log in self.unconfirmed, f"{self.log} has lost confirmed lines"
        for path in {path for path, _ in found.items() ^ self.expected().items()} - {self.log}:
            assert {path, CONFLICT_MARK.sub("", path)} & doubtful, (
                f"{path} was confirmed, and has changed by itself to {found.get(path)}: {[one for one in self.ledger if one.path == path]}")
            self.files.pop(path, None)
            self.unconfirmed.add(path)
            if path in found:
                self.note(path, folder.read(path))
        self.log, self.lines = self.log if self.log in found else "", bytearray(lines)
        self.confirmed_lines = self.confirmed_lines if lines.startswith(self.confirmed_lines) else b""
        self.is_interrupted, self.doubtful = False, set()

    def work(self) -> None:
        with self.changing:
            for _ in range(self.chance.randint(1, 4) if self.is_working() else 0):
                self.change()
            if self.is_working() and self.chance.random() < 0.7:
                self.confirm(10)

    def append(self) -> None:
        with self.appending:
            if not self.is_working():
                return
            if not self.log:
                self.log, self.lines = f"{self.top}/log{self.changes}", bytearray()
                os.makedirs(self.at(self.top), exist_ok=True)
            more = os.urandom(random.randrange(100, 20_000) if self.lines else random.choice((1_000, 2 * MEGABYTE)))
            with open(self.at(self.log), "ab") as file:
                file.write(more)
            self.lines += more

    def confirm(self, seconds: int) -> bool:
        with self.changing:
            with self.appending:
                log, lines = self.log, bytes(self.lines)
            answer = self.folder.ask("/v1/sync", {"timeoutMillis": 1000 * seconds}, seconds + 10)
            if answer.get("done") and not self.is_interrupted:
                # `sync` lists the files that it skipped because they keep changing, see docs/guarantees.md.
                changing = {one["path"] for one in answer.get("changing", ())}
                log = "" if log in changing else log
                self.confirmed_lines = lines if log else self.confirmed_lines
                self.ledger += [Confirmed(answer["index"], path, *self.files.get(path, (None, 0)))
                                for path in self.unconfirmed - changing]
                self.ledger += [Confirmed(answer["index"], log, digest(lines), len(lines), True)] if log else []
                self.unconfirmed &= changing
            return bool(answer.get("done")) and not answer.get("changing")

    # --- changes ---

    def change(self) -> None:
        self.changes += 1
        single = sorted(path for path in self.files if path.startswith(f"{self.top}/f"))
        if len(single) < 4:
            self.save(self.new_name("f"), self.content())
        elif len(single) > FILES_MAX:
            self.delete(self.chance.choice(single))
        else:
            self.chance.choices(*zip(
                (lambda path: self.save(self.new_name("f"), self.content()), 2),
                (lambda path: self.save(path, self.content()), 2),
                (self.replace, 2),
                (self.patch, 3),
                (lambda path: self.save(self.new_name("f"), self.read(path)), 1),
                (lambda path: self.move(path, self.new_name("f")), 1),
                (lambda path: self.move(path, self.chance.choice([other for other in single if other != path])), 1),
                (self.delete, 1),
                (lambda path: self.change_tree(), 1),
                (lambda path: self.rotate(), 1)))[0](self.chance.choice(single))

    def at(self, path: str) -> str:
        return os.path.join(self.folder.path, path)

    def new_name(self, kind: str) -> str:
        self.names += 1
        return f"{self.top}/{kind}{self.names}"

    def content(self) -> bytes:
        share = self.chance.random()
        low, high = next((low, high) for up_to, low, high in SIZES if share < up_to)
        return self.chance.randbytes(int(low * (high / low) ** self.chance.random()))

    def read(self, path: str) -> bytes:
        content = self.folder.read(path)
        if digest(content) != self.files[path][0]:
            raise AssertionError(f"{path} has changed under its only writer")
        return content

    def note(self, path: str, content: bytes) -> None:
        self.files[path] = digest(content), len(content)
        self.unconfirmed.add(path)

    def save(self, path: str, content: bytes) -> None:
        self.unconfirmed.add(path)
        os.makedirs(os.path.dirname(self.at(path)), exist_ok=True)
        with open(self.at(path), "wb") as file:
            file.write(content)
        self.note(path, content)

    def replace(self, path: str) -> None:
        self.save(path + ".tmp", self.content())
        self.move(path + ".tmp", path)

    def patch(self, path: str) -> None:
        """Overwrites a part of the file, or appends to it."""
        before, part = self.read(path), self.chance.randbytes(self.chance.choice((10, 5_000, 300_000)))
        offset = self.chance.choice((len(before), self.chance.randrange(len(before) + 1)))
        self.unconfirmed.add(path)
        with open(self.at(path), "r+b") as file:
            file.seek(offset)
            file.write(part)
        self.note(path, before[:offset] + part + before[offset + len(part):])

    def below(self, top: str) -> list[str]:
        return [path for path in self.files if path == top or path.startswith(top + "/")]

    def move(self, old: str, new: str) -> None:
        moved = {path: new + path[len(old):] for path in self.below(old)}
        self.unconfirmed |= {*moved, *moved.values()}
        os.rename(self.at(old), self.at(new))
        for path, target in moved.items():
            self.files[target] = self.files.pop(path)

    def delete(self, top: str) -> None:
        self.unconfirmed.update(self.below(top))
        (shutil.rmtree if os.path.isdir(self.at(top)) else os.remove)(self.at(top))
        for path in self.below(top):
            del self.files[path]

    def change_tree(self) -> None:
        trees = sorted({"/".join(path.split("/")[:2]) for path in self.files if path.startswith(f"{self.top}/tree")})
        if not trees:
            top = self.new_name("tree")
            for name, size in list(self.chance.choice((photo_album, node_modules, office_share))(self.chance))[:TREE_FILES_MAX]:
                self.save(f"{top}/{name}", self.chance.randbytes(size))
        elif self.chance.random() < 0.5:
            self.move(trees[0], self.new_name("tree"))
        else:
            self.delete(trees[0])

    def rotate(self) -> None:
        """Rotates the log file if it is too long. The rotated file is then treated like the other files."""
        with self.appending:
            if len(self.lines) > LOG_BYTES_MAX:
                rotated = self.new_name("f")
                self.unconfirmed.add(rotated)
                # The rename may fail, so the rotation is only recorded after it.
                os.rename(self.at(self.log), self.at(rotated))
                self.unconfirmed.add(self.log)
                self.note(rotated, self.lines)
                self.log, self.lines, self.confirmed_lines = "", bytearray(), b""


class Rival:
    """Saves the same few files as the rivals on the other servers, in order to cause conflicts. Thread-safe."""

    def __init__(self, folder: Folder, seed: int, ledger: list[Confirmed]) -> None:
        self.folder, self.ledger, self.chance = folder, ledger, random.Random(seed)
        # The digests of the file contents that this rival has overwritten or deleted.
        self.destroyed: set[str] = set()
        self.saves = 0
        self.saving = threading.RLock()

    def save(self) -> None:
        """Saves a file. When `sync` returns, the bytes must be committed, as the file or as a conflict copy."""
        with self.saving:
            since = self.folder.ask("/v1/status").get("appliedIndex")
            directory = os.path.join(self.folder.path, COMMON)
            os.makedirs(directory, exist_ok=True)
            for name in filter(CONFLICT_MARK.search, os.listdir(directory)):
                self.remember(name)
                with contextlib.suppress(FileNotFoundError):
                    os.remove(os.path.join(directory, name))
            name = f"document{self.chance.randrange(COMMON_FILES)}"
            content = self.chance.randbytes(self.chance.choice((200, 100_000)))
            written = self.chance.choice((name, f"{name}.{digest(content)[:8]}.tmp"))
            self.remember(name)
            with open(os.path.join(directory, written), "wb") as file:
                file.write(content)
            if written != name:
                os.rename(os.path.join(directory, written), os.path.join(directory, name))
            self.saves += 1
            if since is not None:
                self.confirm(content, since)

    def remember(self, name: str) -> None:
        with contextlib.suppress(FileNotFoundError):
            self.destroyed.add(digest(self.folder.read(f"{COMMON}/{name}")))

    def confirm(self, content: bytes, since: int) -> None:
        answer = self.folder.ask("/v1/sync", {"timeoutMillis": 10_000}, 20)
        listed = self.folder.ask(f"/v1/changes?since={since}&agreed=true&limit=10000") if answer.get("done") else {}
        if "changes" in listed and listed["index"] >= answer["index"]:
            commits = [one for one in listed["changes"] if one.get("digest") == "01" + digest(content)]
            assert commits and commits[0]["index"] <= answer["index"], \
                f"sync in {self.folder.path} has answered {answer} before {digest(content)} was committed: {commits}"
            self.ledger.append(Confirmed(commits[0]["index"], commits[0]["path"], digest(content), len(content)))
