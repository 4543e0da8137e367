"""Two brokers of librdkafka's mock cluster with the topic `orders`, steered by lines of JSON.

Prints their addresses, then `done` for each line:

- A list of [partition, value] or [partition, value, headers] writes these records.
- "begin" opens a transaction for the following writes, and "commit" ends it.
- "crash" restarts the brokers and moves the leaders.

With a password as the argument, the brokers require a SASL login.
"""

import ctypes
import json
import sys

import confluent_kafka
import kafka_sasl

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
if sys.argv[1:]:
    ports = [kafka_sasl.listen(int(it.split(":")[1]), sys.argv[1].encode()) for it in servers.split(",")]
    for broker, port in zip(BROKERS, ports, strict=True):
        lib.rd_kafka_mock_broker_set_host_port(cluster, broker, b"127.0.0.1", port)
    servers = ",".join(f"127.0.0.1:{port}" for port in ports)
print(servers, flush=True)
common = {"bootstrap.servers": servers, "batch.num.messages": 100, "max.in.flight": 1, "log_level": 0}
transactional = None

for turn, line in enumerate(sys.stdin):
    order = json.loads(line)
    if order == "crash":
        for broker in BROKERS:
            call("mock_broker_set_down", cluster, broker)
        lead(turn)
        for broker in BROKERS:
            call("mock_broker_set_up", cluster, broker)
    elif order == "begin":
        transactional = confluent_kafka.Producer({**common, "transactional.id": "shop", "compression.type": "zstd"})
        transactional.init_transactions(100)
        transactional.begin_transaction()
    elif order == "commit":
        assert transactional is not None
        transactional.commit_transaction(100)
        transactional = None
    else:
        is_large = any(len(value or "") > 10_000 for _, value, *_ in order)
        compression = "none" if is_large else ["gzip", "snappy", "lz4", "zstd"][turn % 4]
        producer = transactional
        if producer is None:
            producer = confluent_kafka.Producer({**common, "compression.type": compression})
        for partition, value, *headers in order:
            producer.produce(TOPIC.decode(), value, partition=partition % PARTITIONS, headers=dict(*headers))
        assert producer.flush(100) == 0
    print("done", flush=True)
