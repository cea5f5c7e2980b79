#!/usr/bin/env python3
"""Tests that special characters in file names are never interpreted.

This covers tab completion in bash, zsh and fish, messages, and command-line arguments.
"""

import os
import pty
import select
import signal
import sys
import time

sys.dont_write_bytecode = True
from lone_node import PROGRAM, lockstep, run_all, running, write

# Maps the keys that are typed before Tab to the file name that they must complete to.
NAMES = {
    "a1": "a1`touch ran`$(touch ran) $HOME.txt",
    "b1": """b1 it's "so" !! ~ *;{a,b}#ä.txt""",
    "'b1": """b1 it's "so" !! ~ *;{a,b}#ä.txt""",
    '"a1': "a1`touch ran`$(touch ran) $HOME.txt",
    "dumps/2026-12-21T13:": "dumps/2026-12-21T13:00.sql",
    "@ty": "@types",
}
SHELLS = {
    "bash": (["bash", "--norc"], "source <(lockstep completion bash)"),
    "zsh": (["zsh", "-f"], "autoload compinit; compinit -u; source <(lockstep completion zsh)"),
    "fish": (["fish", "--no-config"], "lockstep completion fish | source"),
}


def enter(terminal, keys):
    """Types a line, and waits until the shell has run it."""
    os.write(terminal, f"{keys}\rtouch done\r".encode())
    screen, until = b"", time.time() + 120
    while not os.path.exists("done"):
        assert time.time() < until, screen[-500:]
        if select.select([terminal], [], [], 0.05)[0]:
            screen += os.read(terminal, 65536)
    os.remove("done")


def completes(shell):
    def case():
        command, setup = SHELLS[shell]
        pid, terminal = pty.fork()
        if pid == 0:
            here = os.getcwd()
            os.execvpe(command[0], command,
                       dict(os.environ, PATH=f"{here}/bin:{os.environ['PATH']}", HOME=here, TERM="xterm", LC_ALL="C.UTF-8"))
        try:
            enter(terminal, setup)
            for typed, name in NAMES.items():
                write("./passed", "")
                enter(terminal, f"lockstep log {typed}\t")
                with open("passed") as passed:
                    got = passed.read()
                assert got == f"log\n{name}\n" and not os.path.exists("ran"), (typed, got)
        finally:
            os.kill(pid, signal.SIGKILL)
            os.waitpid(pid, 0)
    case.__name__ = f"{shell}_completes_names_as_text"
    return case


def escape_sequences_reach_no_terminal():
    write("shared/.lockstepmarks", "red\x1b[31m\x9b 1 \x1b]0;title\x07\n")
    assert lockstep("sync")[0] == 0
    for command in (["mark"], ["complete", "--", "rewind", "--to", "r"], ["log", "\x1b[31m"], ["--\x1b[31m"]):
        said = lockstep(*command)[1]
        assert "[31m" in said and all(letter.isprintable() or letter == "\n" for letter in said), (command, said)


def lists_may_be_saved_on_windows():
    for name, text in ((".lockstepmarks", "before\u00a0 7\u00a0\r\n"), (".lockstepgenerated", "./cache/\r\n")):
        with open(f"shared/{name}", "wb") as file:
            file.write(text.encode("utf-16"))
    assert lockstep("sync")[0] == 0
    assert lockstep("mark")[1].split()[:2] == ["before", "7"]
    for command in (["ignored", "cache/page"], ["doctor"]):
        said = lockstep(*command)[1]
        assert ".lockstepgenerated: line 1 matches nothing here" in said, (command, said)


def name_with_an_at_sign_is_no_file_of_arguments():
    write("./types", "--help")
    assert lockstep("cat", "@types") == (0, "@types")


def main():
    with running():
        for name in NAMES.values():
            write(f"shared/{name}", name)
        # This stub records its arguments. Only the calls made by the completion are passed on to Lockstep.
        write("bin/lockstep", f'#!/bin/sh\ncase $1 in complet*) exec {PROGRAM} "$@";; esac\nprintf "%s\\n" "$@" >passed\n')
        os.chmod("bin/lockstep", 0o755)
        assert lockstep("sync")[0] == 0
        run_all(*map(completes, reversed(SHELLS)), escape_sequences_reach_no_terminal,
                lists_may_be_saved_on_windows, name_with_an_at_sign_is_no_file_of_arguments)


if __name__ == "__main__":
    main()
