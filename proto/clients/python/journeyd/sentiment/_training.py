"""Adapts the frustration model to texts that a team has labelled."""

import csv
from collections.abc import Iterable, Sequence
from pathlib import Path

import numpy as np
from numpy.typing import NDArray

from journeyd.sentiment._encoder import Encoder, Matrix, ModelError
from journeyd.sentiment._scorer import Head, features, own_words

Vector = NDArray[np.float64]

#: The L2 penalty on the distance from the initial weights. It keeps a few labels from undoing the included head.
PENALTY = 30.0
#: The penalty grows with a large data set, so that the head also fits texts from other sources.
PENALTY_PER_TEXT = 0.01
#: The share of the calm texts that score 0.5 or more.
FALSE_POSITIVE_RATE = 0.05
#: Texts of each label that training needs. With fewer calm texts, no threshold has that false positive rate.
TEXTS_PER_LABEL_MIN = 20
#: Newton's method converges within ten steps on these problems.
NEWTON_STEPS = 15
#: Texts that are encoded at once. Larger batches need more memory and are no faster.
BATCH_TEXTS = 32


def read_labels(path: Path) -> list[tuple[str, bool]]:
    """The texts of a CSV file with the columns `text` and `label`, and whether each is frustrated."""
    examples = []
    try:
        with path.open(encoding="utf-8-sig", newline="") as file:
            rows = csv.DictReader(file, restval="")
            if not {"text", "label"} <= set(rows.fieldnames or ()):
                raise ModelError(f"{path} needs a header line with the comma-separated columns `text` and `label`")
            for row in rows:
                label = row["label"].strip()
                if label not in ("0", "1"):
                    raise ModelError(f"{path}, line {rows.line_num}: `label` must be 1 (frustrated) or 0 (calm)")
                examples.append((row["text"], label == "1"))
    except (UnicodeDecodeError, csv.Error) as error:
        raise ModelError(f"{path} is not a CSV file in UTF-8: {error}") from error
    return examples


def embed(encoder: Encoder, texts: Iterable[str]) -> dict[str, Matrix]:
    """The features of each distinct text."""
    distinct = sorted(set(texts))
    batches = (distinct[start : start + BATCH_TEXTS] for start in range(0, len(distinct), BATCH_TEXTS))
    return {text: rows for batch in batches for text, rows in zip(batch, features(encoder, batch), strict=True)}


def fit(x: Vector, targets: Vector, initial: Vector) -> Vector:
    """Logistic regression. The last column of `x` is the bias, which has no penalty."""
    penalty = max(PENALTY, PENALTY_PER_TEXT * len(x)) * np.diag([1.0] * (len(initial) - 1) + [0.0])
    weights = np.zeros(len(initial))
    for _ in range(NEWTON_STEPS):
        p = 1 / (1 + np.exp(-x @ weights))
        gradient = x.T @ (p - targets) + penalty @ (weights - initial)
        weights -= np.linalg.solve(x.T * (p * (1 - p)) @ x + penalty, gradient)
    return weights


def with_threshold(weights: Vector, calm: Iterable[Matrix]) -> list[float]:
    """The weights, with the bias at which `FALSE_POSITIVE_RATE` of the calm texts count as frustrated."""
    shift = np.quantile([(windows @ weights).max() for windows in calm], 1 - FALSE_POSITIVE_RATE)
    return [round(float(it), 5) for it in (*weights[:-1], weights[-1] - shift)]


def train(encoder: Encoder, examples: Sequence[tuple[str, bool]], initial: Head, name: str) -> Head:
    """A head with the frustration of these examples and the sentiment of `initial`."""
    examples = [(own, label) for text, label in examples if (own := own_words(text))]
    labels = np.array([label for _, label in examples], dtype=float)
    n_frustrated = int(labels.sum())
    if min(n_frustrated, len(labels) - n_frustrated) < TEXTS_PER_LABEL_MIN:
        raise ModelError(
            f"training needs at least {TEXTS_PER_LABEL_MIN} texts of each label, "
            f"but {n_frustrated} are frustrated and {len(labels) - n_frustrated} are calm"
        )
    rows = embed(encoder, (text for text, _ in examples))
    x = np.array([rows[text].mean(axis=0) for text, _ in examples], dtype=float)
    weights = fit(x, labels, np.array(initial.frustration))
    return Head(name, with_threshold(weights, (rows[text] for text, label in examples if not label)), initial.sentiment)
