#!/usr/bin/env python3
"""Tests which real file watchers notice local and replicated changes, and prints a table of the results.

    scripts/tests/watchers.py

The script needs inotify-tools, nodejs, python3-watchdog, nginx and a JDK. Exit status 0 means that each program noticed
changes from the other server at least as often as local saves that rename a temporary file.
"""

import contextlib
import os
import signal
import subprocess
import sys
import tempfile
import time

HERE = os.path.dirname(os.path.realpath(__file__))
PROGRAM = os.environ.get("LOCKSTEP", os.path.join(HERE, "..", "..", "lockstep"))
PORT = int(os.environ.get("TEST_PORT", "8001"))
CHANGES = 5
WAYS = ("saved here in place", "saved here by renaming", "saved on another server", "grown on another server")

# Each of these programs prints the file `f` in its working directory whenever it is notified of a change.
NODE = "const fs = require('fs'); fs.watch('%s', () => console.log(fs.readFileSync('f', 'utf8')))"
WATCHERS = {
    "`inotifywait -m -e close_write DIR`": "inotifywait -qm -e close_write . | while read -r _; do cat f; done",
    "`while inotifywait -e close_write FILE`": "while :; do inotifywait -e close_write f 2>&1 >/dev/null && cat f; done",
    "Node.js, `fs.watch(DIR)`": f'node -e "{NODE % "."}"',
    "Node.js, `fs.watch(FILE)`": f'node -e "{NODE % "f"}"',
    "Python's watchdog, `on_closed`": """/usr/bin/python3 -uc "
import watchdog.events, watchdog.observers
handler = watchdog.events.FileSystemEventHandler()
handler.on_closed = lambda _: print(open('f').read())
observer = watchdog.observers.Observer()
observer.schedule(handler, '.')
observer.start()
observer.join()" """,
    "Java's `WatchService`, as in IDEs": """echo 'import java.nio.file.*; class W { public static void main(String[] a) throws Exception {
        var watch = FileSystems.getDefault().newWatchService();
        Path.of(".").register(watch, StandardWatchEventKinds.ENTRY_CREATE, StandardWatchEventKinds.ENTRY_MODIFY);
        while (true) { var key = watch.take(); key.pollEvents(); key.reset(); System.out.println(Files.readString(Path.of("f"))); }
        } }' > "$OWN.java"; java "$OWN.java" """,
    "nginx with `open_file_cache_valid 1s`": """echo "daemon off; master_process off; pid $OWN.pid; error_log stderr; events {}
        http { access_log off; open_file_cache max=9; open_file_cache_valid 1s; server { listen unix:$OWN.socket; root $PWD; } }" > "$OWN.conf"
        nginx -c "$OWN.conf" & while sleep 0.3; do curl -s --noproxy '*' --unix-socket "$OWN.socket" http://localhost/f; done""",
}


def read(path):
    with contextlib.suppress(FileNotFoundError), open(path) as file:
        return file.read()
    return ""


def write(path, text, mode="w"):
    with open(path, mode) as file:
        file.write(text)


def await_text(path, text):
    until = time.time() + 120
    while text not in read(path):
        if time.time() > until:
            sys.exit(f"{path} does not get '{text}'")
        time.sleep(0.05)


def start(running, command, **how):
    process = subprocess.Popen(command, start_new_session=True, **how)
    running.callback(process.wait)
    running.callback(os.killpg, process.pid, signal.SIGKILL)


def await_noticed(outputs, way, text):
    """Waits until each program that should notice the change has noticed it, and is watching again.

    A local rename causes no CLOSE_WRITE, and a watch on a replaced file stays on the old inode.
    """
    for name, output in zip(WATCHERS, outputs):
        is_deaf = (way == 1 and "close" in name) or (way in (1, 2) and "fs.watch(FILE)" in name)
        if not is_deaf:
            await_text(output, text + ("Setting up watches.\nWatches established." if "while" in name else ""))


def noticed(home, way):
    """Returns the number of changes that each program has noticed."""
    here, there = (f"{home}/{node}/{way}/f" for node in ("here", "there"))
    os.makedirs(os.path.dirname(there))
    write(there, "first\n")
    await_text(here, "first")
    outputs = [f"{home}/{way}-{number}" for number in range(len(WATCHERS))]
    with contextlib.ExitStack() as running:
        for script, output in zip(WATCHERS.values(), outputs):
            start(running, ["sh", "-c", script], cwd=os.path.dirname(here), env=dict(os.environ, OWN=output),
                  stdout=running.enter_context(open(output, "w")))
        # The file is touched without changing its content until every program reacts, which shows that all are
        # watching.
        until = time.time() + 120
        while not all(map(read, outputs)) and time.time() < until:
            write(here, "", "a")
            os.chmod(here, 0o644)
            time.sleep(0.5)
        for number in range(CHANGES):
            text = f"change {number}\n"
            if way == 1:
                write(home + "/new", text)
                os.rename(home + "/new", here)
            else:
                write(here if way == 0 else there, text, "a" if way == 3 else "w")
            await_text(here, text)
            await_noticed(outputs, way, text)
    return [sum(f"change {number}" in read(output) for number in range(CHANGES)) for output in outputs]


def main():
    with tempfile.TemporaryDirectory() as home, contextlib.ExitStack() as running:
        peers = f"here=127.0.0.1:{PORT},there=127.0.0.1:{PORT + 1}"
        for number, node in enumerate(("here", "there")):
            start(running, [PROGRAM, "node", "--id", node, "--folder", f"{home}/{node}", "--peers", peers,
                            "--http", f"127.0.0.1:{PORT + 2 + number}"], stderr=subprocess.DEVNULL)
        rows = list(zip(*(noticed(home, way) for way in range(len(WAYS)))))
    print("| | " + " | ".join(WAYS) + " |\n" + "|---" * (len(WAYS) + 1) + "|")
    for name, row in zip(WATCHERS, rows):
        print(f"| {name} | " + " | ".join(map(str, row)) + " |")
    sys.exit(not all(row[0] == row[3] == CHANGES and row[2] >= max(1, row[1]) for row in rows))


if __name__ == "__main__":
    main()
