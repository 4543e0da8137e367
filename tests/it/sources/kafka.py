"""Two brokers of librdkafka's mock cluster with the topic `orders`, steered by lines of JSON.

Prints their addresses, then `done` for each line: a list of [partition, value] to write, or "crash".
"""

import ctypes
import json
import sys

import confluent_kafka

TOPIC, PARTITIONS, BROKERS = b"orders", 3, (1, 2)

# The package has no calls for the mock cluster; the library that it has loaded does.
with open("/proc/self/maps") as maps:
    lib = ctypes.CDLL(next(line.split()[-1] for line in maps if "librdkafka" in line))


def call(name, *arguments, returns=ctypes.c_int):
    function = getattr(lib, "rd_kafka_" + name)
    function.restype = returns
    answer = function(*arguments)
    assert answer if returns is not ctypes.c_int else answer == 0, name
    return ctypes.c_void_p(answer) if returns is ctypes.c_void_p else answer


def lead(turn):
    for partition in range(PARTITIONS):
        call("mock_partition_set_leader", cluster, TOPIC, partition, BROKERS[(partition + turn) % 2])


settings = call("conf_new", returns=ctypes.c_void_p)
call("conf_set", settings, b"log_level", b"0", None, 0)
handle = call("new", 0, settings, None, 0, returns=ctypes.c_void_p)
cluster = call("mock_cluster_new", handle, len(BROKERS), returns=ctypes.c_void_p)
call("mock_topic_create", cluster, TOPIC, PARTITIONS, len(BROKERS))
lead(0)
servers = call("mock_cluster_bootstraps", cluster, returns=ctypes.c_char_p).decode()
print(servers, flush=True)

for turn, line in enumerate(sys.stdin):
    order = json.loads(line)
    if order == "crash":
        for broker in BROKERS:
            call("mock_broker_set_down", cluster, broker)
        lead(turn)
        for broker in BROKERS:
            call("mock_broker_set_up", cluster, broker)
    else:
        is_large = any(len(value) > 10_000 for _, value in order)
        producer = confluent_kafka.Producer({
            "bootstrap.servers": servers,
            "compression.type": "none" if is_large else ["gzip", "snappy", "lz4"][turn % 3],
            "batch.num.messages": 100,
            "enable.idempotence": False,
            "max.in.flight": 1,
            "log_level": 0,
        })
        for partition, value in order:
            producer.produce(TOPIC.decode(), value, partition=partition % PARTITIONS)
        assert producer.flush(100) == 0
    print("done", flush=True)
