"""Makes the changes, and measures how long they take to reach the other two folders."""
import os
import statistics
import sys
import time
import zlib
from collections.abc import Callable, Iterator
from pathlib import Path

from processes import Failure, children_cpu_seconds, cpu_seconds, loopback_bytes, output, private_bytes, rss_bytes, wait_until
from systems import System

Figures = dict[str, float]  # Each key ends with its unit, for example "copy_cpu_seconds".
Check = Callable[[Path], bool]  # Returns whether a folder has one part of a change.

MIB = 1 << 20
REAL_FILES = Path("/usr/share")
EDIT_PAUSE_SECONDS = 0.2
WARM_UP_EDITS, WARM_UP_PAUSE_SECONDS = 500, 0.02
# The time for a large file varies by a factor of two or three. Each file has other bytes, which no system can reuse.
LARGE_FILES = ("large1", "large2", "large3")
REST_SECONDS = 30
POLL_SECONDS_MIN = 0.0005
SAMPLE_SECONDS = 0.25
IDLE_SECONDS, IDLE_CORES_MAX, IDLE_WAIT_SECONDS_MAX = 2, 0.2, 60


def real_files() -> Iterator[Path]:
    """Yields whole directories in a fixed, scattered order, without hidden files and databases, which get special treatment."""
    for directory, _, names in sorted(os.walk(REAL_FILES), key=lambda entry: zlib.crc32(os.fsencode(entry[0]))):
        for path in (Path(directory, name) for name in sorted(names)):
            is_special = "/." in str(path) or path.suffix in (".db", ".sqlite", ".sqlite3")
            if not is_special and not path.is_symlink() and path.is_file() and path.stat().st_size <= MIB:
                yield path


def prepare(inputs: Path, files: int, large_mib: int) -> int:
    """Creates the tree, the new versions of a fifth of its files, and the large files. Returns the bytes of the tree."""
    sources = [path for _, path in zip(range(files), real_files())]
    if len(sources) < files:
        raise Failure(f"{REAL_FILES} has only {len(sources)} suitable files; pass a lower number with --files")
    for name, paths, suffix in (("tree", sources, b""), ("update", sources[::5], b"\nupdated\n")):
        for path in paths:
            copy = inputs / name / path.relative_to(REAL_FILES)
            copy.parent.mkdir(parents=True, exist_ok=True)
            copy.write_bytes(path.read_bytes() + suffix)
    for name in LARGE_FILES:
        with (inputs / name).open("wb") as large:
            large.writelines(os.urandom(MIB) for _ in range(large_mib))
    return sum(path.stat().st_size for path in sources)


def has_size(name: Path, size: int) -> Check:
    """The size is sufficient, because each system renames a file into place when the file is complete."""
    def check(folder: Path) -> bool:
        try:
            return os.stat(f"{folder}/{name}").st_size == size
        except FileNotFoundError:
            return False
    return check


def has_tree(source: Path) -> list[Check]:
    return [has_size("tree" / path.relative_to(source), path.stat().st_size) for path in source.rglob("*") if path.is_file()]


def read_byte(file: Path, offset: int) -> bytes:
    try:
        with file.open("rb", buffering=0) as opened:
            return os.pread(opened.fileno(), 1, offset)
    except FileNotFoundError:
        return b""


class Meter:
    """Measures the workloads of one running system."""

    def __init__(self, system: System) -> None:
        self.system = system
        self.origin = system.origin()
        self.figures: Figures = {"peak_rss_bytes": 0}
        self.next_sample = 0.0
        self.change_cpu_seconds = 0.0
        self.arrived = time.monotonic()

    def workload(self, name: str, change: Callable[[Path], object], checks: Callable[[], list[Check]], times: int = 1) -> None:
        """The CPU time and the bytes count until the system is idle, so that postponed work is included."""
        self.origin = self.system.origin()
        output("sync", "--file-system", self.origin)
        self.change_cpu_seconds, cpu_before, bytes_before = 0.0, cpu_seconds(), loopback_bytes()
        seconds = [self.replicate(change, checks()) for _ in range(times)]
        cpu_after, bytes_after = self.wait_until_idle()
        self.figures |= {f"{name}_seconds": statistics.median(seconds), f"{name}_max_seconds": max(seconds),
                         f"{name}_cpu_seconds": max(0, cpu_after - cpu_before - self.change_cpu_seconds),
                         f"{name}_sent_bytes": bytes_after - bytes_before}
        for folder in set(self.system.folders) - {self.origin}:
            try:
                output("diff", "--recursive", "--brief", "--exclude=.lockstep", "--exclude=.stfolder", self.origin, folder)
            except Failure as failure:
                raise Failure(f"the folders differ after the workload {name}: {failure}") from failure
        print(f"  {name}: {statistics.median(seconds):.3f} s", file=sys.stderr)

    def replicate(self, change: Callable[[Path], object], checks: list[Check]) -> float:
        """Returns the seconds from the start of the change until both other folders have it."""
        missing = [(check, folder) for check in checks for folder in self.system.folders if folder != self.origin]
        time.sleep(EDIT_PAUSE_SECONDS)
        children_before, start = children_cpu_seconds(), time.monotonic()
        change(self.origin)
        self.change_cpu_seconds += children_cpu_seconds() - children_before
        commands = self.system.push()
        self.next_sample = time.monotonic() + SAMPLE_SECONDS

        def has_arrived() -> bool:
            # A poll stops at the first missing part, and never repeats a check that has succeeded.
            while missing and missing[-1][0](missing[-1][1]):
                missing.pop()
            if any(command.poll() for command in commands):
                raise Failure(f"{self.system.title} exited with an error")
            self.sample_memory()
            return not missing

        wait_until(has_arrived, "a change to arrive", POLL_SECONDS_MIN)
        self.arrived = time.monotonic()
        if any([command.wait() for command in commands]):
            raise Failure(f"{self.system.title} exited with an error")
        return self.arrived - start

    def sample_memory(self) -> None:
        if time.monotonic() >= self.next_sample:
            self.figures["peak_rss_bytes"] = max(self.figures["peak_rss_bytes"], rss_bytes())
            self.next_sample = time.monotonic() + SAMPLE_SECONDS

    def wait_until_idle(self) -> tuple[float, int]:
        """Returns the counters of CPU time and bytes at the start of the first idle period."""
        window = int(IDLE_SECONDS / SAMPLE_SECONDS)
        samples: list[tuple[float, int]] = []
        for _ in range(int(IDLE_WAIT_SECONDS_MAX / SAMPLE_SECONDS)):
            time.sleep(SAMPLE_SECONDS)
            self.sample_memory()
            samples.append((cpu_seconds(), loopback_bytes()))
            if len(samples) > window and samples[-1][0] - samples[-1 - window][0] < IDLE_CORES_MAX * IDLE_SECONDS:
                return samples[-1 - window]
        print(f"  {self.system.title} is still busy after {IDLE_WAIT_SECONDS_MAX} s", file=sys.stderr)
        return samples[-1]


def measure_large_file(meter: Meter, source: Path) -> Figures:
    """Copies one large file, and changes a byte in it. Returns the figures of these two workloads."""
    size = source.stat().st_size
    new_byte = bytes([read_byte(source, size // 2)[0] ^ 1])

    def change_byte(folder: Path) -> None:
        with (folder / source.name).open("r+b") as large:
            os.pwrite(large.fileno(), new_byte, size // 2)

    meter.workload("large", lambda folder: output("cp", "--reflink=never", source, folder),
                   lambda: [has_size(Path(source.name), size)])
    meter.workload("byte", change_byte, lambda: [lambda folder: read_byte(folder / source.name, size // 2) == new_byte])
    return {key: value for key, value in meter.figures.items() if key.startswith(("large_", "byte_"))}


def run(system: System, inputs: Path, edits: int) -> Figures:
    meter = Meter(system)
    text = bytearray(b"x" * 1000)

    def overwrite(folder: Path) -> None:
        text.extend(b"x")  # rsync skips a file that has the same size and was modified in the same second.
        (folder / "small").write_bytes(text)

    def has_next_text() -> list[Check]:
        return [has_size(Path("small"), len(text) + 1)]

    def settle() -> None:
        meter.replicate(overwrite, has_next_text())
        meter.wait_until_idle()

    settle()
    meter.workload("edit", overwrite, has_next_text, edits)
    for _ in range(WARM_UP_EDITS):
        overwrite(meter.origin)
        time.sleep(WARM_UP_PAUSE_SECONDS)
    settle()
    meter.workload("warm", overwrite, has_next_text, edits)
    system.tune_for_bulk()
    settle()
    meter.workload("copy", lambda folder: output("cp", "-a", inputs / "tree", folder), lambda: has_tree(inputs / "tree"))
    meter.figures["idle_rss_bytes"] = rss_bytes()
    time.sleep(max(0, meter.arrived + REST_SECONDS - time.monotonic()))
    meter.figures["rested_private_bytes"] = private_bytes()
    meter.workload("update", lambda folder: output("cp", "-aT", inputs / "update", folder / "tree"),
                   lambda: has_tree(inputs / "update"))
    meter.workload("delete", lambda folder: output("rm", "-r", folder / "tree"),
                   lambda: [lambda folder: not (folder / "tree").exists()])
    large = [measure_large_file(meter, inputs / name) for name in LARGE_FILES]
    return meter.figures | {key: statistics.median(figures[key] for figures in large) for key in large[0]}
