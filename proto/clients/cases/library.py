"""A library as the cases see it: a process of its language that does what it is told, one JSON line each.

    → {"n": 1, "do": "track", …}      ← {"n": 1, "value": …} or {"n": 1, "error": …}
                                      ← {"effect": …}: a handler waits for `answer`

What JSON lacks is written `{"$int": "…"}` and `{"$time": "…"}`, and `{"$": "nan"}` is what a language has of that name.
A driver makes native values of them before the library sees them, and marks what the library gives back.
"""

import itertools
import json
import queue
import subprocess
import threading
from concurrent.futures import Future
from datetime import datetime

from nodes import PATIENCE


class Raised(Exception):
    """What the library has raised: `kind`, `reason`, `message`, `fields`, `retry`, `retry_after`, `ids`."""

    def __init__(self, told):
        super().__init__(told)
        self.__dict__.update(told)


def marked(value):
    if isinstance(value, datetime):
        return {"$time": value.isoformat()}
    if isinstance(value, int) and abs(value) >= 2**53:
        return {"$int": str(value)}
    if isinstance(value, list):
        return [marked(item) for item in value]
    return {name: marked(item) for name, item in value.items()} if isinstance(value, dict) else value


def native(value):
    if "$time" in value:
        return datetime.fromisoformat(value["$time"])
    return int(value["$int"]) if "$int" in value else value


class Library:
    def __init__(self, line, environment):
        self._process = subprocess.Popen(line, stdin=subprocess.PIPE, stdout=subprocess.PIPE, env=environment)
        assert self._process.stdin and self._process.stdout
        self._stdin, self._stdout = self._process.stdin, self._process.stdout
        self._numbers = itertools.count()
        self._open = {}
        self.effects: queue.SimpleQueue[dict] = queue.SimpleQueue()
        threading.Thread(target=self._read, daemon=True).start()

    def close(self):
        self._process.kill()
        self._process.wait()

    def begin(self, do, **arguments):
        number = next(self._numbers)
        future = self._open[number] = Future()
        self._stdin.write(json.dumps({"n": number, "do": do, **marked(arguments)}).encode() + b"\n")
        self._stdin.flush()
        return future

    def do(self, do, **arguments):
        return self.begin(do, **arguments).result(PATIENCE)

    def refused(self, do, **arguments):
        error = self.begin(do, **arguments).exception(PATIENCE)
        assert isinstance(error, Raised), f"{do} has not failed"
        return error

    def effect(self):
        """The next effect that a handler has in hand."""
        return self.effects.get(timeout=PATIENCE)

    def answer(self, effect, **how):
        """Lets its handler end: `returns`, or `raises` with `reason` and `retry_after`."""
        self.do("answer", ticket=effect["ticket"], **how)

    def stop(self, working):
        self.do("stop")
        working.result(PATIENCE)

    def _read(self):
        for line in self._stdout:
            told = json.loads(line, object_hook=native)
            if "effect" in told:
                self.effects.put(told["effect"])
            elif "error" in told:
                self._open.pop(told["n"]).set_exception(Raised(told["error"]))
            else:
                self._open.pop(told["n"]).set_result(told.get("value"))
        for future in list(self._open.values()):
            future.set_exception(EOFError("the driver has ended"))
