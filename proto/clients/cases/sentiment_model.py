"""Trains the head of `journeyd.sentiment`, and measures it on dialogues that people have labelled.

The head is fitted to `sentiment_examples.toml` only. Each data set is split in half by dialogue: the development half
selects the settings and the threshold, and the test half is only reported. The word list is measured on a real node.
"""

import argparse
import json
import sys
import tempfile
import tomllib
import zlib
from pathlib import Path
from typing import NamedTuple

import numpy as np
from conftest import build
from nodes import CLIENTS, Node

build("python")
sys.path.insert(0, str(CLIENTS / "python"))
from journeyd import Client, Event  # noqa: E402
from journeyd.sentiment._encoder import Encoder  # noqa: E402
from journeyd.sentiment._scorer import INCLUDED_HEAD, Head, Scorer, features  # noqa: E402
from journeyd.sentiment._training import PENALTY, embed, fit, train, with_threshold  # noqa: E402

NAME = "multilingual-minilm-1"
# A USS turn is dissatisfied if the mean of its ratings, from 1 to 5, is at most the cut-off.
USS_CUT_OFFS = (2.0, 2.5)
# The labels `frustration` and `anger` of MAIA-DQE.
MAIA_FRUSTRATED = {5, 6}
BOOTSTRAP_SAMPLES = 1_000


class Turn(NamedTuple):
    dialogue: str
    text: str
    is_frustrated: bool


def read_uss(directory, cut_off):
    for corpus in ("CCPE", "MWOZ", "ReDial", "SGD"):
        for number, dialogue in enumerate((directory / f"dataset/{corpus}.txt").read_text().strip().split("\n\n")):
            for speaker, text, _, ratings, *_ in (f"{line}\t\t".split("\t") for line in dialogue.strip().split("\n")):
                if speaker == "USER" and text != "OVERALL" and text.strip():
                    rating = np.mean([int(it) for it in ratings.split(",")])
                    yield Turn(f"{corpus}/{number}", text, bool(rating <= cut_off))


def read_maia(directory):
    for subset in ("de_client_02_a", "pt_br_client_02_a", "pt_br_client_04_a", "pt_pt_client_03_a"):
        for number, chat in enumerate(json.loads((directory / f"Emotion/data/maia/{subset}.json").read_text())):
            for turn in (it for it in chat["turns"] if it["floor"] == "inbound"):
                is_frustrated = not MAIA_FRUSTRATED.isdisjoint(turn["Emotion"])
                yield Turn(f"{subset}/{number}", " ".join(turn["text_src"]), is_frustrated)


def half(turns, part):
    return [it for it in turns if ("development", "test")[zlib.crc32(it.dialogue.encode()) % 2] == part]


def included_head(encoder, calm_texts):
    groups = tomllib.loads(Path(__file__).with_name("sentiment_examples.toml").read_text()).values()
    examples = [(text, group["frustration"], group["sentiment"]) for group in groups for text in group["texts"]]
    texts, frustration, sentiment = zip(*examples, strict=True)
    x = np.vstack(features(encoder, texts)).astype(float)
    ridge = np.linalg.solve(x.T @ x + PENALTY * np.diag([1.0] * (x.shape[1] - 1) + [0.0]), x.T @ sentiment)
    logistic, calm = fit(x, np.array(frustration), np.zeros(x.shape[1])), embed(encoder, calm_texts)
    return Head(NAME, with_threshold(logistic, (calm[text] for text in calm_texts)), ridge.round(5).tolist())


def word_list(programs, texts):
    """The built-in score of each text that a node scores."""
    with tempfile.TemporaryDirectory() as temporary, Node(programs, Path(temporary)) as node:
        (node.folder / "policy.yaml").write_text("policy: care\ndetectors: {}\n")
        node.publish(node.folder / "policy.yaml")
        with Client(node.address) as client:
            sent = [Event(f"c{n}", "chat", {"text": text}) for n, text in enumerate(set(texts))]
            # A debug build needs small batches to respond in time.
            results = [it for start in range(0, len(sent), 100) for it in client.ingest(sent[start : start + 100])]
        assert not (errors := [it.error for it in results if it.error]), errors[0]
        events = [json.loads(line)["properties"] for line in node.run("event", "export").stdout.splitlines()]
    assert len(events) == len(results)
    return {it["text"]: it["sentiment"] for it in events if "sentiment" in it}


def auc(scores, labels, weights):
    """The probability that a frustrated turn scores above a calm turn. A tie counts half."""
    _, rank = np.unique(scores, return_inverse=True)
    positive, negative = np.bincount(rank, weights * labels), np.bincount(rank, weights * ~labels)
    return positive @ (negative.cumsum() - negative / 2) / positive.sum() / negative.sum()


def report(title, turns, scores, thresholds):
    labels = np.array([it.is_frustrated for it in turns])
    _, dialogue = np.unique([it.dialogue for it in turns], return_inverse=True)
    is_frustrated = np.bincount(dialogue, labels) > 0
    n = len(is_frustrated)
    print(f"{title}: {labels.sum()} of {len(turns)} turns in {is_frustrated.sum()} of {n} dialogues")
    samples = np.random.default_rng(0).multinomial(n, [1 / n] * n, BOOTSTRAP_SAMPLES)
    for name, score in scores.items():
        values = np.array([score(it.text) for it in turns])
        low, high = np.quantile([auc(values, labels, sample[dialogue]) for sample in samples], [0.025, 0.975])
        line = f"  {name:10} AUC {auc(values, labels, 1.0):.3f} ({low:.3f} to {high:.3f})"
        if name in thresholds:
            flagged = values >= thresholds[name]
            hits, chats = (flagged & labels).sum(), np.bincount(dialogue, flagged) > 0
            line += f", precision {hits / max(1, flagged.sum()):.2f}, recall {hits / labels.sum():.2f}"
            line += f", flags {chats[is_frustrated].sum()} frustrated and {chats[~is_frustrated].sum()} calm dialogues"
        print(line)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("uss", type=Path, help="a checkout of sunnweiwei/user-satisfaction-simulation")
    parser.add_argument("maia", type=Path, help="a checkout of johndmendonca/MAIA-DQE")
    parser.add_argument("--programs", type=Path, default=CLIENTS / "../../target/debug", help="journeyd's directory")
    parser.add_argument("--part", choices=["development", "test"], default="development", help="the half to report")
    parser.add_argument("--train", action="store_true", help="train the head and overwrite head.json first")
    arguments = parser.parse_args()
    encoder, maia = Encoder(), list(read_maia(arguments.maia))
    if arguments.train:
        calm = [it.text for it in half(maia, "development") if not it.is_frustrated]
        included_head(encoder, calm).write(INCLUDED_HEAD)
    # This head shows what `--train` achieves. It is never written to a file.
    labelled = [it[1:] for it in half(read_uss(arguments.uss, USS_CUT_OFFS[1]), "development")]
    included = Head.read(INCLUDED_HEAD)
    scorer, adapted = Scorer(encoder, included), Scorer(encoder, train(encoder, labelled, included, "uss"))
    sets = {f"USS, rating <= {it}": half(read_uss(arguments.uss, it), arguments.part) for it in USS_CUT_OFFS}
    sets["MAIA-DQE"] = half(maia, arguments.part)
    if arguments.part == "test":
        sets["MAIA-DQE, both halves"] = maia
    texts = [it.text for turns in sets.values() for it in turns]
    listed, rows = word_list(arguments.programs.resolve(), texts), embed(encoder, texts)
    scores = {
        "model": lambda text: scorer.from_features(rows[text])["frustration"],
        "USS head": lambda text: adapted.from_features(rows[text])["frustration"],
        "length": len,
        "word list": lambda text: -listed.get(text, 0),
    }
    for title, turns in sets.items():
        # The word list flags a sentiment below -0.5, and rounds to three decimals.
        report(title, turns, scores, {"model": 0.5, "USS head": 0.5, "word list": 0.501})


if __name__ == "__main__":
    main()
