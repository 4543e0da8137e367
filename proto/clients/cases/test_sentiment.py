"""`python -m journeyd.sentiment` with the real model and a real node. The texts are model-labelled."""

import json
import shutil
import signal
import subprocess
import sys
import tomllib
from datetime import UTC, datetime
from pathlib import Path

import pytest
from conftest import PYTHON_ENVIRONMENT, build, run
from nodes import PATIENCE, Node, wait_until

COMMAND = [sys.executable, "-m", "journeyd.sentiment"]
MODEL = "sentence-transformers/paraphrase-multilingual-MiniLM-L12-v2"
DOCUMENTS = """
policy: care
sentiment: { scorer: sentiment }
---
journey: rescue
entry: [ { event: text_scored, where: event.properties.frustrated } ]
steps: { rest: { delay: 1d } }
"""
DETAILS = "The order contains a desk, a lamp and two chairs, and the delivery address is our office in Leeds. "
COMPLAINTS = {
    "de": "Ich warte seit drei Wochen auf mein Paket und niemand antwortet. Das ist unverschämt!",
    "es": "Me han cobrado dos veces y nadie me ayuda. ¡Qué desastre de servicio!",
    "fr": "Troisième réclamation et toujours aucun remboursement, c'est scandaleux.",
    "capitals": "THIS IS THE WORST COMPANY EVER",
    "late_in_a_long_text": DETAILS * 8 + "I have written five times and nobody answers. This is a disgrace! " * 8,
}
CALM = {
    "de_thanks": "Das Paket ist heute angekommen, vielen Dank!",
    "es_question": "¿A qué hora abre la tienda mañana?",
    "fr_thanks": "Merci, tout fonctionne très bien.",
    "quoting": "All good now, thank you!\n> " + COMPLAINTS["de"],
    "long": DETAILS * 16,
}


def scorer(*arguments, **environment):
    build("python")
    environment = PYTHON_ENVIRONMENT | environment
    return subprocess.run([*COMMAND, *arguments], capture_output=True, text=True, timeout=PATIENCE, env=environment)


@pytest.fixture(scope="module")
def model():
    download = f"import huggingface_hub as hub; print(hub.snapshot_download('{MODEL}', allow_patterns=[%s]))"
    return Path(run(sys.executable, "-c", download % "'model.safetensors', 'tokenizer.json'").strip())


@pytest.mark.usefixtures("model")
def test_complaints_in_any_language_become_signals(programs, tmp_path):
    build("python")
    texts = COMPLAINTS | CALM
    chat = {"id": "1", "name": "chat", "occurred_at": datetime.now(UTC).isoformat()}
    events = [chat | {"customer_id": key, "properties": {"text": it}} for key, it in texts.items()]
    (tmp_path / "events.jsonl").write_text("\n".join(map(json.dumps, events)))
    (tmp_path / "care.yaml").write_text(DOCUMENTS)
    with Node(programs, tmp_path / "node") as node:
        node.publish(tmp_path / "care.yaml")
        node.ctl("ingest", tmp_path / "events.jsonl")
        assert node.ctl("customer", "emotion", "de")["feels"] == "unknown"

        with subprocess.Popen([*COMMAND, "--address", node.address], env=PYTHON_ENVIRONMENT) as worker:

            def scored(customer):
                assert worker.poll() is None, "the worker has exited"
                emotion = node.ctl("customer", "emotion", customer)
                return emotion.get("curve") and emotion

            try:
                emotions = {it: wait_until(f"the score of {it}", lambda it=it: scored(it)) for it in texts}
            finally:
                worker.send_signal(signal.SIGTERM)
        assert worker.returncode == 0

        for customer in ("de", "es", "fr"):
            assert emotions[customer]["emotion"]["valence"] < -0.1, emotions[customer]
        for customer in ("de_thanks", "fr_thanks", "quoting"):
            assert emotions[customer]["emotion"]["valence"] > 0, emotions[customer]
        assert all(it["feels"] != "unknown" for it in emotions.values())
        assert {it for it in texts if node.ctl("customer", "show", it).get("instances")} == set(COMPLAINTS)


def test_a_model_directory_needs_no_download(model, tmp_path):
    offline = {"HF_HUB_OFFLINE": "1", "HF_HUB_CACHE": str(tmp_path)}
    ran = scorer("--model", model, "--text", COMPLAINTS["fr"], "--text", "> only a quote", **offline)
    assert ran.returncode == 0, ran.stderr
    complaint, quote = map(json.loads, ran.stdout.splitlines())
    assert complaint["frustration"] >= 0.5 and complaint["sentiment"] < 0
    assert quote == {}

    ran = scorer("--text", "hello", **offline)
    assert ran.returncode == 1 and "cannot download" in ran.stderr and "--model" in ran.stderr, ran.stderr


def test_a_wrong_model_directory_is_reported(model, tmp_path):
    ran = scorer("--model", tmp_path, "--text", "hello")
    assert ran.returncode == 1 and "must contain model.safetensors and tokenizer.json" in ran.stderr, ran.stderr

    shutil.copy(model / "tokenizer.json", tmp_path)
    # A safetensors file without tensors.
    (tmp_path / "model.safetensors").write_bytes((2).to_bytes(8, "little") + b"{}")
    ran = scorer("--model", tmp_path, "--text", "hello")
    assert ran.returncode == 1 and "contains a different model" in ran.stderr, ran.stderr


def test_a_team_trains_its_own_head(tmp_path):
    labels, head = tmp_path / "labels.csv", tmp_path / "ours.json"
    cancellations = [f'"Hello, please cancel order {n}",1' for n in range(30)]
    examples = tomllib.loads(Path(__file__).with_name("sentiment_examples.toml").read_text())
    questions = [f'"{text}",0' for text in examples["request"]["texts"][:30]]
    for rows, error in [(["Hello,yes"], "line 2: `label` must be"), (questions, "0 are frustrated and 30 are calm")]:
        labels.write_text("\n".join(["text,label", *rows]))
        ran = scorer("--train", labels, "--head", head)
        assert ran.returncode == 1 and error in ran.stderr, ran.stderr
    assert "is not a head" in scorer("--head", labels, "--text", "hello").stderr

    labels.write_text("\n".join(["text,label", *cancellations, *questions]))
    ran = scorer("--train", labels, "--head", head)
    assert ran.returncode == 0, ran.stderr
    texts = ["--text", "I want to cancel my order", "--text", CALM["es_question"]]
    before = [json.loads(it) for it in scorer(*texts).stdout.splitlines()]
    after = [json.loads(it) for it in scorer("--head", head, *texts).stdout.splitlines()]
    assert [it["frustration"] >= 0.5 for it in before + after] == [False, False, True, False], before + after
    assert (after[0]["model"], after[0]["sentiment"]) == ("ours", before[0]["sentiment"])
