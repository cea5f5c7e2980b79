"""Runs a single-node cluster for the scripts that test commands."""

import contextlib
import itertools
import os
import subprocess
import tempfile

HERE = os.path.dirname(os.path.realpath(__file__))
PROGRAM = os.path.realpath(os.environ.get("LOCKSTEP", os.path.join(HERE, "..", "..", "lockstep")))
PORT = int(os.environ.get("TEST_PORT", "8001"))
API = f"127.0.0.1:{PORT + 1}"


@contextlib.contextmanager
def running(*wrapper):
    """Runs a node in a new working directory that all users may enter.

    The node's folder is `shared`, and the file `started` contains the first lines of the node's output.
    """
    with tempfile.TemporaryDirectory() as home:
        os.chmod(home, 0o755)
        os.chdir(home)
        os.environ.update(LOCKSTEP_CONFIG=f"{home}/lockstep.toml", LOCKSTEP_LISTEN=f"127.0.0.1:{PORT}", LOCKSTEP_HTTP=API)
        with subprocess.Popen([*wrapper, PROGRAM, "init", "--folder", "shared"], stderr=subprocess.PIPE, text=True) as node:
            try:
                write("./started", "".join(itertools.takewhile(lambda line: " runs: " not in line, node.stderr)))
                assert node.poll() is None, "the node has ended"
                yield os.path.realpath(home)
            finally:
                node.terminate()
                node.communicate()


def lockstep(*arguments):
    """Runs a Lockstep command, and returns its exit status and its complete output."""
    ended = subprocess.run([PROGRAM, *arguments], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    return ended.returncode, ended.stdout


def write(path, text):
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "w") as file:
        file.write(text)


def run_all(*cases):
    """Runs every test case, and exits with status 1 if any of them has failed."""
    failed = False
    for case in cases:
        try:
            case()
            print(f"ok      {case.__name__}")
        except AssertionError as wrong:
            failed = True
            print(f"FAILED  {case.__name__}: {wrong!r}")
    raise SystemExit(failed)
