"""Reads everything with the client in the working directory; see released-readers.ts."""

import importlib
import sys

sys.path.insert(0, "clients/python/src")
address, key, *accounts = sys.argv[1:]
with importlib.import_module("ledger_node").Client(address, access_token=key, timeout=180) as client:
    page = None
    while page is None or page.has_more:
        page = client.list_events(page.next_cursor if page else "")
        for event in page.events:
            # These properties parse their amounts only when they are read.
            _ = event.balances, getattr(event, "requested", None)
            print("event", event.id)
    for account in client.accounts():
        print("account", account.name)
    for transfer in client.transfers(results=["any"]):
        print("transfer", transfer.id)
    for name in accounts:
        for hold in client.holds(name):
            print("hold", hold.id)
        for transfer in client.transfers(name):
            print("change", transfer.change)
        if hasattr(client, "statement"):
            list(client.statement(name, group="transaction"))
