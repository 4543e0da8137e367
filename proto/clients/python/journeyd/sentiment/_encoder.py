"""Runs the pretrained BERT encoder with NumPy, which avoids the gigabytes that PyTorch installs."""

import hashlib
import re
from collections.abc import Sequence
from itertools import pairwise
from pathlib import Path

import huggingface_hub
import numpy as np
from numpy.typing import NDArray
from safetensors.numpy import load_file
from tokenizers import Tokenizer

Matrix = NDArray[np.float32]

MODEL = "sentence-transformers/paraphrase-multilingual-MiniLM-L12-v2"
FILES = ("model.safetensors", "tokenizer.json")
#: The SHA-256 of one tensor of the model. Other models have the same shape, and would give meaningless scores.
FINGERPRINT = "ff2cf6485a3a279d3f23808152a15822e7afe760a036db738b23defcceb77457"
#: The first 9 of the 12 layers detect frustration better than all 12, and are faster.
LAYERS = 9
ATTENTION_HEADS = 12
#: The model was trained on 128 tokens, including the start and end tokens. A longer text is split into windows.
WINDOW_TOKENS = 126


class ModelError(Exception):
    """The model cannot be downloaded, loaded or trained."""


def _download() -> Path:
    try:
        return Path(huggingface_hub.snapshot_download(MODEL, allow_patterns=list(FILES)))
    except Exception as error:
        raise ModelError(
            f"cannot download {MODEL} from Hugging Face: {error}\n"
            f"Without internet access, copy {' and '.join(FILES)} into a directory and pass it with --model."
        ) from error


class Encoder:
    """Loads the model from `directory`, or from Hugging Face and its local cache."""

    def __init__(self, directory: Path | None = None) -> None:
        directory = directory or _download()
        advice = f"the directory must contain {' and '.join(FILES)} of {MODEL}"
        try:
            self._weights = load_file(directory / FILES[0])
            tokenizer = Tokenizer.from_file(directory / FILES[1])
        except Exception as error:
            raise ModelError(f"cannot load the model in {directory}: {error}; {advice}") from error
        probe = self._weights.get("encoder.layer.0.output.dense.bias")
        if probe is None or hashlib.sha256(probe.tobytes()).hexdigest() != FINGERPRINT:
            raise ModelError(f"{directory} contains a different model; {advice}")
        tokenizer.padding = None
        tokenizer.truncation = None
        self._tokenizer = tokenizer.compile()

    def windows(self, text: str) -> list[list[int]]:
        """The token IDs of a text, in at least one window. The windows have about equal lengths."""
        # The tokenizer breaks a word in capitals into meaningless pieces.
        text = re.sub(r"\w{2,}", lambda word: word[0].lower() if word[0].isupper() else word[0], text)
        start, *ids, end = self._tokenizer.encode(text).ids
        count = max(1, -(-len(ids) // WINDOW_TOKENS))
        return [[start, *ids[len(ids) * n // count : len(ids) * (n + 1) // count], end] for n in range(count)]

    def embed(self, windows: Sequence[Sequence[int]]) -> Matrix:
        """One row per window: the mean of its token vectors. All tokens share one matrix, so nothing is padded."""
        spans = [slice(*ends) for ends in pairwise(np.cumsum([0, *map(len, windows)]))]
        positions = np.concatenate([np.arange(len(window)) for window in windows])
        x = self._weights["embeddings.word_embeddings.weight"][np.concatenate(windows)]
        x += self._weights["embeddings.position_embeddings.weight"][positions]
        x += self._weights["embeddings.token_type_embeddings.weight"][0]
        x = self._normalize(x, "embeddings")
        for number in range(LAYERS):
            layer = f"encoder.layer.{number}"
            query, key, value = (self._dense(x, f"{layer}.attention.self.{it}") for it in ("query", "key", "value"))
            context = np.concatenate([_attend(query[span], key[span], value[span]) for span in spans])
            x += self._dense(context, f"{layer}.attention.output.dense")
            x = self._normalize(x, f"{layer}.attention.output")
            x += self._dense(_gelu(self._dense(x, f"{layer}.intermediate.dense")), f"{layer}.output.dense")
            x = self._normalize(x, f"{layer}.output")
        return np.stack([x[span].mean(axis=0) for span in spans])

    def _dense(self, x: Matrix, name: str) -> Matrix:
        result: Matrix = x @ self._weights[f"{name}.weight"].T + self._weights[f"{name}.bias"]
        return result

    def _normalize(self, x: Matrix, name: str) -> Matrix:
        x = (x - x.mean(axis=1, keepdims=True)) / np.sqrt(x.var(axis=1, keepdims=True) + 1e-12)
        result: Matrix = x * self._weights[f"{name}.LayerNorm.weight"] + self._weights[f"{name}.LayerNorm.bias"]
        return result


def _attend(query: Matrix, key: Matrix, value: Matrix) -> Matrix:
    """Multi-head self-attention within one window."""
    q, k, v = (it.reshape(len(it), ATTENTION_HEADS, -1).swapaxes(0, 1) for it in (query, key, value))
    scores = q @ k.swapaxes(1, 2) * q.shape[2] ** -0.5
    scores = np.exp(scores - scores.max(axis=2, keepdims=True))
    result: Matrix = (scores / scores.sum(axis=2, keepdims=True) @ v).swapaxes(0, 1).reshape(query.shape)
    return result


def _gelu(x: Matrix) -> Matrix:
    """The tanh approximation of GELU, because NumPy has no error function."""
    result: Matrix = 0.5 * x * (1 + np.tanh(x * (0.7978846 + 0.0356774 * x * x)))
    return result
