"""Turns texts into scores with two linear models on the encoder's output, and batches concurrent requests."""

import json
import math
import threading
from collections import deque
from collections.abc import Sequence
from concurrent.futures import Future
from pathlib import Path
from typing import NamedTuple, Self

import numpy as np

from journeyd.sentiment._encoder import Encoder, Matrix, ModelError

Score = dict[str, float | str]

#: Written by `proto/clients/cases/sentiment_model.py`.
INCLUDED_HEAD = Path(__file__).with_name("head.json")
#: The encoder's 384 dimensions, and the bias.
WEIGHTS = 385


class Head(NamedTuple):
    """The weights of the two linear models."""

    name: str
    frustration: list[float]
    sentiment: list[float]

    @classmethod
    def read(cls, path: Path) -> Self:
        try:
            head = cls(**json.loads(path.read_text()))
            weights = np.array([head.frustration, head.sentiment], dtype=float)
            if weights.shape != (2, WEIGHTS) or not np.isfinite(weights).all():
                raise ValueError(f"each model needs {WEIGHTS} finite weights")
        except (TypeError, ValueError) as error:
            raise ModelError(f"{path} is not a head that --train has written: {error}") from error
        return head

    def write(self, path: Path) -> None:
        path.write_text(json.dumps(self._asdict()) + "\n")


def own_words(text: str) -> str:
    """The text without its quoted lines."""
    return "\n".join(line for line in text.splitlines() if not line.lstrip().startswith(">")).strip()


def features(encoder: Encoder, texts: Sequence[str]) -> list[Matrix]:
    """For each text, one row per window: the embedding, and a 1 for the bias."""
    windows = [encoder.windows(text) for text in texts]
    rows = encoder.embed([window for of_text in windows for window in of_text])
    rows = np.pad(rows, ((0, 0), (0, 1)), constant_values=1)
    return np.split(rows, np.cumsum([len(it) for it in windows])[:-1])


class Scorer:
    def __init__(self, encoder: Encoder, head: Head) -> None:
        self._encoder = encoder
        self._name = head.name
        self._frustration, self._sentiment = np.array(head.frustration), np.array(head.sentiment)
        self._waiting: deque[tuple[str, Future[Score]]] = deque()
        self._lock = threading.Lock()

    def score(self, text: str) -> Score:
        """Scores a text without its quoted lines. The result is empty if nothing else remains.

        Thread-safe. Texts that arrive while the model is busy form the next batch.
        """
        own = own_words(text)
        if not own:
            return {}
        result: Future[Score] = Future()
        self._waiting.append((own, result))
        with self._lock:
            if not result.done():
                self._run([self._waiting.popleft() for _ in range(len(self._waiting))])
        return result.result()

    def _run(self, batch: list[tuple[str, Future[Score]]]) -> None:
        try:
            scores = [self.from_features(it) for it in features(self._encoder, [text for text, _ in batch])]
        except Exception as error:
            for _, result in batch:
                result.set_exception(error)
        else:
            for (_, result), score in zip(batch, scores, strict=True):
                result.set_result(score)

    def from_features(self, windows: Matrix) -> Score:
        """A text is as frustrated as its most frustrated window. Its sentiment is the mean of its windows."""
        return {
            "sentiment": round(float(np.clip((windows @ self._sentiment).mean(), -1, 1)), 3),
            "frustration": round(1 / (1 + math.exp(-(windows @ self._frustration).max())), 3),
            "model": self._name,
        }
