"""Measures one system once, and prints the figures as JSON.

compare.py starts this program as process 1 of new namespaces. When it exits, the kernel kills all other processes.
"""
import json
import os
import sys
import threading
from pathlib import Path

import workloads
from processes import Failure, output
from systems import SYSTEMS


def exit_when_input_closes() -> None:
    os.read(0, 1)
    os._exit(1)


def main(name: str, program: str, work: str, inputs: str, edits: str) -> None:
    if os.getpid() != 1:
        sys.exit("isolated.py: run compare.py instead")
    threading.Thread(target=exit_when_input_closes, daemon=True).start()
    os.environ["HOME"] = work
    try:
        output("ip", "link", "set", "lo", "up")
        output("mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", "/run")
        print(json.dumps(workloads.run(SYSTEMS[name](program, Path(work)), Path(inputs), int(edits))))
    except (Failure, OSError) as failure:
        for log in sorted(Path(work).glob("*.log")):
            print(f"The end of {log.name}:", *log.read_text(errors="replace").splitlines()[-8:], sep="\n  ", file=sys.stderr)
        sys.exit(f"{name}: {failure}")


if __name__ == "__main__":
    main(*sys.argv[1:])
