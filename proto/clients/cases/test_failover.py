"""Three nodes, of which the library knows one, and that one is lost."""

import contextlib
import os

import pytest
from nodes import CLIENTS, PATIENCE, Node, free_address, wait_until
from test_workers import open_effects

N_CUSTOMERS, N_EACH, CREDIT = 20, 6, 8


@pytest.fixture(scope="module")
def cluster(programs, tmp_path_factory):
    peers = [free_address() for _ in range(3)]
    with contextlib.ExitStack() as stack:
        flags = [("--peer-listen", peer, "--join", ",".join(peers)) for peer in peers]
        nodes = [
            stack.enter_context(Node(programs, tmp_path_factory.mktemp("n"), *each, partitions=3)) for each in flags
        ]
        wait_until("three nodes", lambda: nodes[0].run("node", "list").stdout.count("active") == 3)
        nodes[0].publish(CLIENTS / "cases/journeys.yaml")
        yield nodes


def notes(numbers):
    return [
        {"customer_id": f"c{c}", "name": "note", "properties": {"n": n}} for n in numbers for c in range(N_CUSTOMERS)
    ]


# With credit to spare, effects are on their way at the kill, and come again when their claims have run out.
@pytest.mark.parametrize("loss", ["kill", *(["stop", "kill-in-flight"] if os.environ.get("RUN_SLOW_TESTS") else [])])
def test_events_and_workers_go_on_over_the_loss_of_their_node(driver, cluster, workspace, loss):
    cluster.append(lost := cluster.pop(0))
    lost.wait_healthy()
    driver.do("connect", address=lost.address, workspace=workspace, retry_for=PATIENCE)
    driver.do("ingest", events=notes([0]))
    working = driver.begin("work", channels=["push"], credit=CREDIT if loss == "kill" else 200)
    in_hand = [driver.effect() for _ in range(CREDIT)]
    sending = driver.begin("ingest", events=notes(range(1, N_EACH)))
    if loss == "stop":
        lost.process.terminate()
        lost.process.wait()
    lost.kill()

    seen: dict[str, dict] = {}
    while len(seen) < N_CUSTOMERS * N_EACH:
        effect = in_hand.pop(0) if in_hand else driver.effect()
        assert effect["id"] not in seen, "an outcome was lost"
        seen[effect["id"]] = effect
        driver.answer(effect)
    driver.stop(working)
    assert {result["status"] for result in sending.result(PATIENCE)} <= {"accepted", "duplicate"}
    for c in range(N_CUSTOMERS):
        bodies = [effect["rendered"]["body"] for effect in seen.values() if effect["customer_id"] == f"c{c}"]
        assert bodies == [str(n) for n in range(N_EACH)]
    assert driver.effects.empty() and open_effects(driver, workspace) == 0
    lost.start()
