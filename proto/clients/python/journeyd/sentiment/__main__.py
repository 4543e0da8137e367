"""`python -m journeyd.sentiment`: a worker that scores the texts of a cluster."""

import argparse
import json
import logging
import os
import sys
from pathlib import Path

from journeyd import Client, Effect, FailForGood, JourneydError

# NumPy's threads wait for each other by spinning, which is slow on a busy machine. Start more workers instead.
os.environ.setdefault("OPENBLAS_NUM_THREADS", "1")

try:
    from journeyd.sentiment._encoder import Encoder, ModelError
    from journeyd.sentiment._scorer import INCLUDED_HEAD, Head, Score, Scorer
    from journeyd.sentiment._training import read_labels, train
except ModuleNotFoundError as error:
    sys.exit(f"journeyd.sentiment: {error.name} is not installed; install the library with its `sentiment` extra")

#: The largest batch. One slow core scores this many texts of the maximum size well within a claim's 30 seconds.
BATCH_TEXTS_MAX = 16

log = logging.getLogger("journeyd.sentiment")


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="python -m journeyd.sentiment", description="Score the sentiment and frustration of customers' texts."
    )
    parser.add_argument("--address", default="127.0.0.1:7701", help="comma-separated nodes (default: %(default)s)")
    parser.add_argument("--token-file", type=Path, metavar="FILE", help="a token with the role `worker`")
    parser.add_argument("--ca-file", type=Path, metavar="FILE", help="the certificate authority of the nodes")
    parser.add_argument("--workspace", default="default", help="the workspace to serve (default: %(default)s)")
    parser.add_argument("--queue", default="sentiment", help="the `scorer` of the policy (default: %(default)s)")
    parser.add_argument("--model", type=Path, metavar="DIRECTORY", help="load the model from here, without a download")
    parser.add_argument("--text", action="append", help="print the score of this text and exit; can be repeated")
    parser.add_argument("--head", type=Path, metavar="FILE", help="use this head instead of the included one")
    parser.add_argument("--train", type=Path, metavar="CSV", help="train on labelled texts, write --head and exit")
    arguments = parser.parse_args()
    if arguments.train and not arguments.head:
        parser.error("--train needs --head, the file to write")
    return arguments


def serve(client: Client, scorer: Scorer, queue: str) -> None:
    worker = client.worker("sentiment", credit=BATCH_TEXTS_MAX, concurrency=BATCH_TEXTS_MAX)

    @worker.queue(queue)
    def score(effect: Effect) -> Score:
        text = effect.input.get("text")
        if not isinstance(text, str):
            raise FailForGood("the input needs a string named `text`")
        return scorer.score(text)

    log.info("the model is loaded; serving the queue `%s`", queue)
    worker.run()


def main() -> None:
    arguments = parse_arguments()
    logging.basicConfig(format="%(asctime)s %(levelname)s %(name)s: %(message)s")
    logging.getLogger("journeyd").setLevel(logging.INFO)
    if arguments.train:
        examples = read_labels(arguments.train)
        log.info("training on %d texts", len(examples))
        train(Encoder(arguments.model), examples, Head.read(INCLUDED_HEAD), arguments.head.stem).write(arguments.head)
        return
    head = Head.read(arguments.head or INCLUDED_HEAD)
    if arguments.text:
        scorer = Scorer(Encoder(arguments.model), head)
        for text in arguments.text:
            print(json.dumps(scorer.score(text)))
        return
    token = None
    if arguments.token_file:
        # A node's token file can contain several tokens.
        token = next(iter(arguments.token_file.read_text().split()), None)
        if token is None:
            sys.exit(f"journeyd.sentiment: the token file {arguments.token_file} is empty")
    with Client(arguments.address, token=token, ca_file=arguments.ca_file, workspace=arguments.workspace) as client:
        serve(client, Scorer(Encoder(arguments.model), head), arguments.queue)


if __name__ == "__main__":
    try:
        main()
    except (JourneydError, ModelError, OSError) as error:
        sys.exit(f"journeyd.sentiment: {error}")
    except KeyboardInterrupt:
        sys.exit(130)
