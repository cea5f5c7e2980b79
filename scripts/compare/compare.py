#!/usr/bin/env python3
"""Compares Lockstep with lsyncd, Syncthing and rsync, and prints the table of docs/performance.md.

Run it as root on a quiet machine. Each system runs alone, in a network namespace that has only loopback.
"""
import argparse
import datetime
import json
import os
import re
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

sys.dont_write_bytecode = True  # Otherwise root would own a __pycache__ in the checkout.
import report
import workloads
from processes import Failure, output
from systems import SYSTEMS

HERE = Path(__file__).resolve().parent
STOP_SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)


def positive(text: str) -> int:
    if int(text) < 1:
        raise argparse.ArgumentTypeError("must be at least 1")
    return int(text)


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    add = parser.add_argument
    add("--systems", nargs="+", choices=list(SYSTEMS), default=list(SYSTEMS), help="the systems to measure")
    add("--rounds", type=positive, default=3, help="how often each system is measured")
    add("--edits", type=positive, default=50, help="how often the small file is overwritten")
    add("--files", type=positive, default=10_000, help="the number of files in the tree")
    add("--large-mib", type=positive, default=512, help="the size of the large file")
    add("--launcher", default=str(HERE.parents[1] / "lockstep"), help="the Lockstep program")
    add("--syncthing", default="syncthing", help="the Syncthing program")
    add("--directory", type=Path, default=Path("/var/tmp"), help="a directory on the disk to measure")
    add("--json", type=Path, metavar="FILE", help="save all figures in this file after each round")
    add("--chart", type=Path, metavar="FILE", help="draw a bar chart into this SVG file")
    add("--redraw", type=Path, metavar="FILE", help="do not measure, but read the figures that --json saved")
    return parser.parse_args()


def describe_machine(directory: Path) -> str:
    model = re.search(r"model name\s*: (.*)", Path("/proc/cpuinfo").read_text())
    memory_gib = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") / 2**30
    file_system = output("findmnt", "--noheadings", "--output", "FSTYPE", "--target", directory).split()[-1]
    return (f"{len(os.sched_getaffinity(0))} cores ({model[1] if model else os.uname().machine}), "
            f"{memory_gib:.0f} GiB of memory, {file_system}, Linux {os.uname().release}")


def run_isolated(name: str, program: str, inputs: Path, edits: int) -> workloads.Figures:
    """Measures one system once. Leaving the `with` closes the standard input of isolated.py, and waits for it."""
    namespaces = ["unshare", "--net", "--pid", "--fork", "--mount-proc"]
    with tempfile.TemporaryDirectory(dir=inputs.parent) as work, subprocess.Popen(
        [*namespaces, sys.executable, "-B", str(HERE / "isolated.py"), name, program, work, str(inputs), str(edits)],
        stdin=subprocess.PIPE, stdout=subprocess.PIPE, start_new_session=True,
    ) as process:
        assert process.stdout
        printed = process.stdout.read()
        if process.wait():
            raise Failure(f"the measurement of {name} failed")
    figures: workloads.Figures = json.loads(printed)
    return figures


def measure(options: argparse.Namespace) -> report.Results:
    if os.geteuid() != 0:
        raise Failure("run this command as root, because it creates namespaces")
    programs = {name: {"Lockstep": options.launcher, "Syncthing": options.syncthing}.get(SYSTEMS[name].title, name)
                for name in options.systems}
    versions = {name: SYSTEMS[name].version(program) for name, program in programs.items()}
    names = list(programs)
    with tempfile.TemporaryDirectory(prefix="lockstep-compare-", dir=options.directory.resolve()) as temporary:
        inputs = Path(temporary, "inputs")
        tree_bytes = workloads.prepare(inputs, options.files, options.large_mib)
        results = report.Results(
            date=str(datetime.date.today()), machine=describe_machine(inputs), edits=options.edits,
            files=options.files, tree_bytes=tree_bytes, large_mib=options.large_mib,
            systems=[report.Column(title=SYSTEMS[name].title, version=versions[name], setup=SYSTEMS[name].setup, rounds=[])
                     for name in names])
        for number in range(options.rounds):
            first = number % len(names)
            for name in names[first:] + names[:first]:
                print(f"round {number + 1} of {options.rounds}: {name}", file=sys.stderr)
                figures = run_isolated(name, programs[name], inputs, options.edits)
                results["systems"][names.index(name)]["rounds"].append(figures)
            if options.json:
                options.json.write_text(json.dumps(results, indent=1) + "\n")
    return results


def stop(number: int, _frame: object) -> None:
    for each in STOP_SIGNALS:  # A second Ctrl-C must not interrupt the cleanup.
        signal.signal(each, signal.SIG_IGN)
    sys.exit(128 + number)


def main() -> None:
    options = parse_options()
    for each in STOP_SIGNALS:
        signal.signal(each, stop)
    try:
        for file in (options.json, options.chart):
            if file and not file.parent.is_dir():
                raise Failure(f"cannot write {file}, because its directory does not exist")
        results = json.loads(options.redraw.read_text()) if options.redraw else measure(options)
        print(report.markdown(results))
        if options.chart:
            options.chart.write_text(report.chart(results))
    except (Failure, OSError, json.JSONDecodeError) as failure:
        sys.exit(f"compare.py: {failure}")


if __name__ == "__main__":
    main()
