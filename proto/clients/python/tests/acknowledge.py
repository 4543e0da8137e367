"""A worker that only acknowledges: `acknowledge.py async|sync ADDRESS EFFECTS CREDIT` prints its seconds."""

import asyncio
import itertools
import sys
import time

from journeyd import AsyncClient, Client, Effect

kind, address, n_effects, credit = sys.argv[1], sys.argv[2], int(sys.argv[3]), int(sys.argv[4])
numbers, begun = itertools.count(1), 0.0


def take(_: Effect) -> None:
    global begun
    number = next(numbers)
    if number == 1:
        begun = time.monotonic()
    if number == n_effects:
        stop()


async def take_async(effect: Effect) -> None:
    take(effect)


if kind == "async":
    async_worker = AsyncClient(address).worker(credit=credit)
    async_worker.message("email")(take_async)
    stop = async_worker.stop
    asyncio.run(async_worker.run())
else:
    worker = Client(address).worker(credit=credit)
    worker.message("email")(take)
    stop = worker.stop
    worker.run()
print(time.monotonic() - begun)
