"""Sends an event, receives the resulting message, and reports it as sent."""
import json
import queue
import sys

import grpc
from google.protobuf import descriptor_pool, message_factory
from grpc_reflection.v1alpha.proto_reflection_descriptor_database import ProtoReflectionDescriptorDatabase

channel = grpc.insecure_channel(sys.argv[1] if len(sys.argv) > 1 else "127.0.0.1:7701")
pool = descriptor_pool.DescriptorPool(ProtoReflectionDescriptorDatabase(channel))

def method(service, name, kind="unary_unary"):
    """The class of its request, and the call itself."""
    found = pool.FindServiceByName("journey.v1." + service).FindMethodByName(name)
    request, answer = map(message_factory.GetMessageClass, (found.input_type, found.output_type))
    path = f"/journey.v1.{service}/{name}"
    return request, getattr(channel, kind)(path, request.SerializeToString, answer.FromString)

Ingest, ingest = method("IngestService", "Ingest")
properties = json.dumps({"order_id": 1795292668348461056})
event = {"customer_id": "ann", "id": "order-1", "name": "ordered", "properties_json": properties}
result = ingest(Ingest(events=[event]), timeout=10).results[0]
print(result.Status.Name(result.status))
if result.Status.Name(result.status) != "STATUS_ACCEPTED":
    sys.exit(result.message)

Work, work = method("WorkerService", "Work", "stream_stream")
requests: queue.SimpleQueue = queue.SimpleQueue()
requests.put(Work(subscribe={"channels": ["push"], "worker": "first client"}))
for response in work(iter(requests.get, None), timeout=30):
    if response.HasField("effect"):
        effect = response.effect
        print(effect.customer_id, effect.channel, effect.rendered["body"])
        outcome = {"effect_id": effect.effect_id, "attempt": effect.attempt, "result": "RESULT_SENT"}
        requests.put(Work(outcomes={"outcomes": [outcome]}))
    elif response.HasField("results"):
        print("recorded")
        break
requests.put(None)
