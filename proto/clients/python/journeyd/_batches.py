"""Cuts what is to be sent into requests that a node takes."""

from collections.abc import Callable, Iterable, Iterator
from typing import TypeVar

from journeyd._limits import BATCH_ITEMS_MAX, BATCH_SIZE_BYTES_MAX

Item = TypeVar("Item")


def batches(items: Iterable[Item], size_of: Callable[[Item], int]) -> Iterator[list[Item]]:
    """In order, by number and by bytes. What is too large for a batch goes alone."""
    batch: list[Item] = []
    size_bytes = 0
    for item in items:
        more = size_of(item)
        if batch and (len(batch) == BATCH_ITEMS_MAX or size_bytes + more > BATCH_SIZE_BYTES_MAX):
            yield batch
            batch, size_bytes = [], 0
        batch.append(item)
        size_bytes += more
    if batch:
        yield batch
