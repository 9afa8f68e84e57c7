"""Blinks a pin and prints the mesh's events, even if the node that it talks through dies, hangs or is unplugged.

    TOKEN=... python3 blink.py https://pi-a.local:8080 pi-b GPIO17

It needs `requests`, and the mesh's root certificate in root.pem. Copy it, and replace `main` with your program.
"""

import argparse
import itertools
import json
import os
import threading
import time
import uuid
from collections import deque
from concurrent.futures import Future, wait
from contextlib import contextmanager, suppress
from functools import partial

import requests

# After this many seconds of silence, a node is probed. It has as long again to answer.
PATIENCE = 0.5


class Mesh:
    """Talks to one node of a mesh at a time. Threads can share it."""

    def __init__(self, url, token, root="root.pem"):
        if not url.startswith("https://"):
            raise ValueError(f"The URL must start with https://, or the token would be sent unencrypted: {url}")
        self._http = requests.Session()
        self._http.headers["Authorization"] = f"Bearer {token}"
        # The token goes only to servers that the mesh has certified, whatever the environment says.
        self._http.verify, self._http.trust_env = root, False
        self._id = uuid.uuid4().hex
        self._lock = threading.Lock()
        self._urls = {}
        self._node = (url.rstrip("/"), 0)  # its URL, and how often we have moved
        self._probe(self._node, timeout=10)

    def request(self, method, path, body=None, *, repeat=False, timeout=10):
        """Returns the answer's JSON, or raises a RequestException.

        With `repeat`, the request is sent to another node if this one falls silent. That is safe for renewals,
        releases, and changes of pins and devices. Other changes could run twice. A GET is always repeated.
        """
        repeat = repeat or method == "GET"
        key = uuid.uuid4().hex
        if not repeat:
            self._leave_if_down(self._node)
        while True:
            node = self._node
            # The pin's node runs a key only once, and refuses what was stuck in a node that we have left.
            headers = {"Idempotency-Key": key, "Client-Epoch": f"{self._id}.{node[1]}"}
            send = partial(self._send, node, method, path, json=body, headers=headers, timeout=timeout)
            try:
                response = self._wait(node, send, give_up=repeat)
                return response.json() if response.content else None
            except requests.RequestException:
                if not self._leave_if_down(node) or not repeat:
                    raise

    @contextmanager
    def renewing(self, path, body):
        """Keeps the lease of a pin or lock. Yields a function that says whether it is still ours."""
        ends, done = 0.0, threading.Event()

        def renew():
            nonlocal ends
            sent = time.monotonic()
            answer = self.request("POST", f"{path}/renew", body, repeat=True)
            ends = sent + (answer.get("validForMs") or answer["remainingMs"]) / 1000

        def keep():
            nonlocal ends
            while not done.wait((ends - time.monotonic()) / 5 + 0.05) and time.monotonic() < ends:
                try:
                    renew()
                except requests.RequestException as error:
                    if is_refusal(error):
                        ends = 0.0

        renew()
        threading.Thread(target=keep, daemon=True).start()
        try:
            yield lambda: time.monotonic() < ends
        finally:
            done.set()

    def events(self, **query):
        """Yields each new event once. After an outage, a node replays up to 1,000."""
        seen = deque(maxlen=2000)
        while True:
            node = self._node
            connect = partial(self._send, node, "GET", "/events/stream", params=query, stream=True, timeout=40)
            try:
                lines = self._wait(node, connect).iter_lines(chunk_size=None)
                while (line := self._wait(node, partial(next, lines, None))) is not None:
                    match json.loads(line[5:]) if line.startswith(b"data:") else None:
                        case {"kind": "hello", "time": now}:
                            query.setdefault("since", now)
                        case {"kind": "event", "event": event, "transient": True}:
                            yield event
                        case {"kind": "event", "event": event} if event["id"] not in seen:
                            seen.append(event["id"])
                            yield event
            except requests.RequestException as error:
                if is_refusal(error):
                    raise
            if not self._leave_if_down(node):
                time.sleep(PATIENCE)

    def _send(self, node, method, path, **options):
        response = self._http.request(method, f"{node[0]}/api/v2{path}", **options)
        if not response.ok:
            raise requests.HTTPError(f"{method} {path}: {response.text}", response=response)
        return response

    def _wait(self, node, work, give_up=True):
        """Runs `work` in a thread, and waits for as long as the node answers probes."""
        result = Future()

        def run():
            try:
                result.set_result(work())
            except Exception as error:
                result.set_exception(error)

        threading.Thread(target=run, daemon=True).start()
        while not wait([result], PATIENCE).done:
            if self._leave_if_down(node) and give_up:
                raise requests.ConnectionError(f"{node[0]} has stopped answering")
        return result.result()

    def _leave_if_down(self, node):
        """Moves to the first node that answers, starting with this one. Returns whether we have left it."""
        url, moves = node
        with self._lock:
            if self._node == node:
                for other in dict.fromkeys([url, *self._urls.values()]):
                    with suppress(requests.RequestException):
                        # Another node first needs a TLS handshake.
                        self._probe((other, moves), PATIENCE if other == url else 3 * PATIENCE)
                        self._node = node if other == url else (other, moves + 1)
                        break
            return self._node != node

    def _probe(self, node, timeout):
        """Checks that a node accepts the token, and learns the addresses of the others."""
        status = self._send(node, "GET", "/session", timeout=timeout).json()
        if "nodes" not in status:
            raise requests.RequestException(f"{node[0]} does not accept the token")
        for other in status["nodes"]:
            # The nodes of `npm start` announce plain HTTP, but serve TLS on that port too.
            if urls := ["https://" + url.partition("://")[2] for url in other["apiUrls"]]:
                # Prefer an address in our own subnet.
                self._urls[other["id"]] = max(urls, key=lambda url: url.split(".")[:3] == node[0].split(".")[:3])
        # A node that we have used, and so perhaps left, is tried last.
        self._urls.pop(status["node"], None)
        self._urls[status["node"]] = node[0]


def is_refusal(error):
    """Whether a node has answered, and would answer the same again."""
    return error.response is not None and error.response.status_code < 500 and error.response.status_code != 429


def print_events(mesh):
    for event in mesh.events():
        print(f"{event['id']} {event['type']}\n", end="", flush=True)


def main():
    parser = argparse.ArgumentParser(description="Blinks a pin until you press Ctrl-C.")
    parser.add_argument("url", help="any node, such as https://pi-a.local:8080")
    parser.add_argument("node", help="the node that has the pin")
    parser.add_argument("pin", help="such as GPIO17")
    args = parser.parse_args()
    mesh = Mesh(args.url, os.environ["TOKEN"])
    threading.Thread(target=print_events, args=[mesh], daemon=True).start()

    terms = {"node": args.node, "resource": args.pin, "mode": {"kind": "output"}, "ttlMs": 5000, "onExpire": "low"}
    pin = mesh.request("POST", "/pins", terms, repeat=True)
    path, token = f"/pins/{pin['id']}", pin["token"]
    with suppress(KeyboardInterrupt), mesh.renewing(path, {"token": token}) as is_held:
        for level in itertools.cycle(["high", "low"]):
            if not is_held():
                raise SystemExit("The lease has ended")
            mesh.request("PUT", path, {"token": token, "value": {"level": level}}, repeat=True)
            print(f"{level}\n", end="", flush=True)
            time.sleep(0.5)
    mesh.request("DELETE", f"{path}?token={token}", repeat=True)


if __name__ == "__main__":
    main()
