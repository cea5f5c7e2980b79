#!/usr/bin/env python3
"""Simulates the visitors of the site in kubernetes_application.yaml.

Each visitor uploads a file to one pod twice a second, and reads files from that pod. The script reads one command per
line, and answers each with `ok` or with the first errors that have occurred so far:

    begin ADDRESS    waits for the pod, which must immediately have all uploads confirmed before the last `excuse`
    excuse ADDRESS   announces that the pod will be stopped; its visitor exits when the pod no longer responds
    compare          waits for more confirmed uploads on each pod, and then until each pod has all confirmed uploads
    end              stops the visitors, and waits until each pod has all uploads, including the unconfirmed ones

A read fails unless it returns the uploaded bytes. Status 404 is accepted for a file that was uploaded to another pod,
as long as this pod has never served the file.
"""
import collections
import http.client
import random
import sys
import threading
import time

PATIENCE_SECONDS = 300
UPLOAD_SECONDS = 0.5
READS_PER_UPLOAD = 20
SILENCE = (OSError, http.client.HTTPException)

saved, confirmed, faults = [], [], []
counts = collections.Counter()


def content(name):
    source = random.Random(name)
    return source.randbytes(source.choice([300, 5_000, 40_000, 400_000]))


def wait_until(what, condition):
    limit = time.monotonic() + PATIENCE_SECONDS
    while not faults and not condition():
        if time.monotonic() > limit:
            faults.append(f"waited in vain until {what}")
        time.sleep(0.2)


class Visitor(threading.Thread):
    def __init__(self, address):
        super().__init__(daemon=True)
        self.address = address
        self.served = set()
        self.confirmations = 0
        self.is_excused = self.is_stopped = False

    def request(self, method, path, **options):
        connection = http.client.HTTPConnection(self.address, 8080, timeout=30)
        try:
            connection.request(method, path, **options)
            response = connection.getresponse()
            return response.status, response.read()
        finally:
            connection.close()

    def answers(self):
        try:
            return self.request("GET", "/index.php") == (200, b"ready")
        except SILENCE:
            return False

    def read(self, name, is_due=False):
        is_due = is_due or name in self.served
        status, body = self.request("GET", "/" + name)
        if (status, body) == (200, content(name)):
            self.served.add(name)
            counts["reads"] += 1
        elif status == 404 and not is_due:
            counts["reads of a file that had not arrived yet"] += 1
        else:
            faults.append(f"{self.address} answered {status} with {len(body)} bytes for {name}")
        return status == 200

    def upload(self):
        name = f"{random.getrandbits(64):016x}.jpg"
        head = f'--boundary\r\nContent-Disposition: form-data; name="file"; filename="{name}"\r\n\r\n'
        status, _ = self.request("POST", "/upload.php", body=head.encode() + content(name) + b"\r\n--boundary--\r\n",
                                 headers={"Content-Type": "multipart/form-data; boundary=boundary"})
        if status not in (201, 202):
            raise http.client.HTTPException(f"{status} for an upload")
        saved.append(name)
        if status == 201:
            confirmed.append(name)
            self.confirmations += 1
        self.read(name, is_due=True)

    def run(self):
        try:
            while not self.is_stopped:
                begun = time.monotonic()
                self.upload()
                for _ in range(READS_PER_UPLOAD):
                    self.read(random.choice(saved))
                time.sleep(max(0, begun + UPLOAD_SECONDS - time.monotonic()))
        except SILENCE as failure:
            if not self.is_excused:
                faults.append(f"{self.address}: {failure!r}")

    def await_files(self, names):
        for name in names:
            wait_until(f"{self.address} has {name}", lambda: self.read(name))


def main():
    visitors, due = {}, []
    for line in sys.stdin:
        answer = "ok"
        match line.split():
            case ["begin", address]:
                visitor = visitors[address] = Visitor(address)
                wait_until(f"{address} answers", visitor.answers)
                for name in reversed(due):
                    visitor.read(name, is_due=True)
                visitor.start()
            case ["excuse", address]:
                visitors.pop(address).is_excused = True
                due = confirmed[:]
            case ["compare"]:
                for visitor in visitors.values():
                    goal = visitor.confirmations + 10
                    wait_until(f"{visitor.address} confirms uploads", lambda: visitor.confirmations >= goal)
                names = confirmed[:]
                for visitor in visitors.values():
                    visitor.await_files(names)
            case ["end"]:
                for visitor in visitors.values():
                    visitor.is_stopped = True
                    visitor.join()
                for visitor in visitors.values():
                    visitor.await_files(saved)
                answer = f"ok: {len(saved)} uploads, {len(confirmed)} of them confirmed, "
                answer += ", ".join(f"{count} {what}" for what, count in sorted(counts.items()))
            case _:
                faults.append(f"unknown order: {line.strip()}")
        print("; ".join(faults[:5]) or answer, flush=True)


if __name__ == "__main__":
    main()
