"""Sends calls with Customer.io's Python client to a node on the loopback interface."""

import importlib
import sys

port, key, customer = sys.argv[1:]
client = importlib.import_module("customerio").CustomerIO("site", key, host="127.0.0.1", port=int(port))

client.identify(customer, name="Zoë", plan="pro")
client.identify(customer, plan="")
for _ in range(2):
    client.track(customer, "purchase", {"total": 12.5}, id="01HB4HBDKTFWYZCK01DMRSWRFD", timestamp=1767258000)
client.pageview(customer, "/cart")
client.identify(f"gone {customer}", name="Bob")
client.delete(f"gone {customer}")
