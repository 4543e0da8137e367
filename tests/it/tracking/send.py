"""Sends calls with a vendor's Python SDK until standard input closes, and prints the ticks that were delivered."""

import importlib
import itertools
import json
import select
import sys

TICK_INTERVAL_SECONDS = 0.1

vendor, host, key, customer = sys.argv[1:]
errors: list[Exception] = []
sdk = importlib.import_module(f"{vendor}.analytics")
client = sdk.Client(key, host=host, on_error=lambda error, _batch: errors.append(error))

client.identify(customer, {"name": "Zoë"})
client.page(customer, "Shop", "Cart")
client.screen(customer, "Shop", "Cart")
client.group(customer, "club")
client.alias("visitor", customer)

delivered = []
for n in itertools.count():
    errors.clear()
    client.track(customer, "Tick", {"n": n})
    client.flush()
    if not errors:
        delivered.append(n)
    if select.select([sys.stdin], [], [], TICK_INTERVAL_SECONDS)[0]:
        break
print(json.dumps(delivered))
