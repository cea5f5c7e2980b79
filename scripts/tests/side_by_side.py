#!/usr/bin/env python3
"""Compares the latency of an edit and the memory at rest between builds, each on a new cluster of three nodes.

The builds run one after the other. Name each launcher several times in alternation, because the speed of a machine varies.
"""

import argparse
import os
import signal
import statistics
import tempfile
import time
from pathlib import Path

from measured_node import START_SECONDS_MAX, Failure, Node, processor_seconds, three_nodes
from tree_shapes import write_tree

EDITS = 300
BURST_FILES = 4000
REST_SECONDS = 20


def edit_millis(nodes: list[Node]) -> float:
    """Overwrites a file on the first node, and returns the time until the other nodes have the new content."""
    time.sleep(0.02)
    content = os.urandom(1000)
    original, *copies = (node.folder / "edited" for node in nodes)
    began = time.monotonic()
    original.write_bytes(content)
    while not all(copy.exists() and copy.read_bytes() == content for copy in copies):
        if time.monotonic() - began > START_SECONDS_MAX:
            raise Failure("an edit has not arrived")
        time.sleep(0.0005)
    return 1000 * (time.monotonic() - began)


def resting_mb(nodes: list[Node]) -> float:
    time.sleep(REST_SECONDS)
    return statistics.mean(node.memory_mb("VmRSS") for node in nodes)


def processor_millis(nodes: list[Node]) -> float:
    return 1000 * sum(processor_seconds(node.process.pid) for node in nodes if node.process)


def measure(nodes: list[Node]) -> str:
    for node in nodes:
        node.start()
    edit_millis(nodes)
    time.sleep(1)
    for node in nodes:
        node.stop_polling()
    leader_first = sorted(nodes, key=lambda node: node.status.get("leader") != node.name)
    fresh = resting_mb(nodes)
    before = processor_millis(nodes)
    deciles = statistics.quantiles((edit_millis(leader_first) for _ in range(EDITS)), n=10)
    cost = (processor_millis(nodes) - before) / EDITS
    write_tree(str(nodes[0].folder / "burst"), "flat", BURST_FILES)
    nodes[0].command("sync", "--all", "--timeout", "5m")
    peak = max(node.memory_mb("VmHWM") for node in nodes)
    return (f"edit {deciles[4]:.1f} ms (90th percentile {deciles[8]:.1f} ms, processor {cost:.1f} ms),"
            f" RSS at rest {fresh:.0f} MB, at the peak of a burst {peak} MB, at rest again {resting_mb(nodes):.0f} MB")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("launchers", nargs="+", type=Path, metavar="LAUNCHER")
    for launcher in parser.parse_args().launchers:
        with tempfile.TemporaryDirectory() as home:
            nodes = three_nodes(str(launcher.resolve()), Path(home), collect_every=0)
            try:
                print(f"{launcher}: {measure(nodes)}", flush=True)
            finally:
                for node in nodes:
                    node.stop(signal.SIGKILL)


if __name__ == "__main__":
    main()
