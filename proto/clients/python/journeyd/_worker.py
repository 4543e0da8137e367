"""Workers, with one handler function per channel or queue."""

import asyncio
import inspect
import signal
import threading
from collections.abc import Callable, Coroutine
from dataclasses import dataclass
from typing import Any, TypeVar

from journeyd import api
from journeyd._errors import invalid
from journeyd._nodes import Nodes
from journeyd._outcomes import Outcomes
from journeyd._runners import Handler, Runners, TaskRunners, ThreadRunners
from journeyd._work import Work

Function = TypeVar("Function", bound=Handler)


@dataclass(frozen=True)
class WorkerOptions:
    workspace: str
    name: str
    credit: int
    concurrency: int
    grace: float


class _Handlers:
    def __init__(self, nodes: Nodes, options: WorkerOptions) -> None:
        for field, number in (("credit", options.credit), ("concurrency", options.concurrency)):
            if number < 1:
                raise invalid(field, f"is {number}, and must be at least 1")
        self._nodes = nodes
        self._options = options
        #: By channel and queue, one of which is empty.
        self._handlers: dict[tuple[str, str], Handler] = {}
        self._is_stopped = False
        self._stop_run: Callable[[], None] | None = None

    def message(self, channel: str) -> Callable[[Function], Function]:
        """Registers the handler for a channel's messages. When it returns, the message counts as sent."""
        return self._register("channel", channel, (channel, ""))

    def queue(self, queue: str) -> Callable[[Function], Function]:
        """Registers the handler for a queue's calls and tasks. Its result is stored in `vars.<step>`."""
        return self._register("queue", queue, ("", queue))

    def stop(self) -> None:
        """Stops `run`: no new handler starts, and queued effects are returned. Safe in any thread or handler."""
        self._is_stopped = True
        if self._stop_run:
            self._stop_run()

    def _register(self, field: str, name: str, key: tuple[str, str]) -> Callable[[Function], Function]:
        if not isinstance(name, str) or not name:
            raise invalid(field, 'needs its name, as in @worker.message("email")')

        def register(handler: Function) -> Function:
            if key in self._handlers:
                raise invalid(field, f"`{name}` has a handler already")
            if self._stop_run:
                raise invalid(field, f"`{name}` comes too late: the worker has subscribed")
            self._handlers[key] = handler
            return handler

        return register

    async def _work(self, kind: type[Runners]) -> None:
        if not self._handlers:
            raise invalid("handlers", 'there is none; decorate one, as with @worker.message("email")')
        if self._stop_run:
            raise invalid("worker", "can run only once; create a new one")
        options = self._options
        subscribe = api.Subscribe(
            workspace=options.workspace,
            worker=options.name,
            credit=options.credit,
            channels=[channel for channel, _ in self._handlers if channel],
            queues=[queue for _, queue in self._handlers if queue],
        )
        outcomes, loop = Outcomes(), asyncio.get_running_loop()
        runners = kind(outcomes, options.credit, options.concurrency)
        work = Work(self._nodes, subscribe, self._handlers, runners, outcomes)
        self._stop_run = lambda: work.stop_from_anywhere(loop)
        if not self._is_stopped:
            await work.run(options.grace)


class AsyncWorker(_Handlers):
    """Created by `AsyncClient.worker`. Handlers are `async def`; plain ones run in threads."""

    async def run(self) -> None:
        """Runs until stopped or cancelled, and survives node failures. Raises errors that failover cannot fix."""
        await self._work(TaskRunners)


class Worker(_Handlers):
    """Created by `Client.worker`. Handlers run in threads."""

    def __init__(self, nodes: Nodes, options: WorkerOptions, wait: Callable[[Coroutine[Any, Any, None]], None]) -> None:
        super().__init__(nodes, options)
        self._wait = wait

    def run(self) -> None:
        """Runs until stopped, and survives node failures. Raises errors that failover cannot fix.

        In the main thread, the first SIGINT or SIGTERM stops it.
        """
        if any(map(inspect.iscoroutinefunction, self._handlers.values())):
            raise invalid("handlers", "`async def` requires the worker of an AsyncClient")
        is_main = threading.current_thread() is threading.main_thread()
        before = {number: signal.getsignal(number) for number in (signal.SIGINT, signal.SIGTERM) if is_main}

        def restore() -> None:
            for number, handler in before.items():
                signal.signal(number, handler)

        def stop(*_: object) -> None:
            restore()
            self.stop()

        for number in before:
            signal.signal(number, stop)
        try:
            self._wait(self._work(ThreadRunners))
        finally:
            restore()
