"""What needs no cluster. The scenarios in test/languages cover the rest."""

import inspect
import pickle
import re
import socket
import unittest
from collections.abc import Callable
from datetime import UTC, date, datetime, timedelta
from decimal import Decimal
from typing import cast

from ledger_node import AsyncClient, CallFailed, Client, Condition, Destination, Source, SpendingLimit, Transfer
from ledger_node._attempts import Attempts, item_results
from ledger_node._consistency import SeenPositions
from ledger_node._values import amount_text, microseconds, milliseconds
from ledger_node.proto import ledger_pb2 as pb

FLOAT = cast(Decimal, 0.5)


class ClientTest(unittest.TestCase):
    def setUp(self) -> None:
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        self.client = Client(f"127.0.0.1:{silent.getsockname()[1]}", timeout=0.05)
        self.addCleanup(self.client.close)

    def test_changes_that_wait_for_a_partition_are_repeated(self) -> None:
        reasons = {
            ("ok", "setting_locked"): None,
            ("setting_locked", "partition_unavailable"): "PARTITION_UNAVAILABLE",
            ("ok", "partition_unavailable"): "OUTCOME_UNKNOWN",
            ("ok", "transfer_under_way"): "OUTCOME_UNKNOWN",
        }
        for results, reason in reasons.items():
            items = [pb.ItemResult(result=result) for result in results]
            opened = pb.OpenAccountsResponse(results=[pb.OpenAccountResult(result=item) for item in items])
            for response in (pb.CreateLedgersResponse(results=items), pb.UpdateAccountsResponse(results=items), opened):
                error = Attempts().failure_of(item_results(response, is_payment=False))
                self.assertEqual(error.reason if error else None, reason)

    def test_floats_are_refused_wherever_an_amount_is_expected(self) -> None:
        c = self.client
        calls: list[Callable[[], object]] = [
            lambda: Transfer("a", "b", FLOAT),
            lambda: c.transfer("a", "b", FLOAT),
            lambda: c.transfer("a", "b", True),
            lambda: c.transfer("a", "b", 1, conditions=[Condition("a", posted_gte=FLOAT)]),
            lambda: c.post("hold", FLOAT),
            lambda: c.reverse_transaction("order", FLOAT),
            lambda: c.send([Source("a", max=FLOAT)], "b", 1),
            lambda: c.send("a", [Destination("b", amount=FLOAT)], 1),
            lambda: c.open_accounts("a", ledger="EUR", min_balance=FLOAT),
            lambda: c.update_account("a", max_balance=FLOAT),
            lambda: c.update_account("a", spending_limits=[SpendingLimit(per="day", amount=FLOAT)]),
            lambda: c.send([Source("a", keep=FLOAT)], "b", 1),
            lambda: c.send("a", [Destination("b", max=FLOAT)], 1),
            lambda: c.transfer("a", "b", 1, conditions=[Condition("a", posted_less_holds_gte=FLOAT)]),
            lambda: list(c.transfers(min_amount=FLOAT)),
        ]
        for call in calls:
            self.assertRaisesRegex(TypeError, "must be a Decimal", call)

    def test_ambiguous_arguments_are_refused(self) -> None:
        self.assertRaises(ValueError, self.client.reverse, "payment", "")
        self.assertRaises(ValueError, self.client.transfer, "a", "b", Decimal("NaN"))
        self.assertRaises(ValueError, self.client.transfer, "a", "b", 1, id="")
        self.assertRaises(ValueError, self.client.balance, "a", at=datetime(2024, 1, 1))
        self.assertRaises(ValueError, self.client.update_account, "a", spending_limits="")
        self.assertRaises(TypeError, self.client.transaction, [Transfer("a", "b", 1)], force="false")
        self.assertRaisesRegex(TypeError, "pendng", self.client.transfer, "a", "b", 1, pendng=True)

    def test_none_does_not_count_as_omitted(self) -> None:
        c, none = self.client, cast(int, None)
        calls: list[Callable[[], object]] = [
            lambda: c.reverse("payment", none),
            lambda: c.post("hold", none),
            lambda: c.void("hold", none),
            lambda: c.adjust("hold", none),
            lambda: c.post_transaction("order", none),
            lambda: c.void_transaction("order", none),
            lambda: c.reverse_transaction("order", share=cast(str, None)),
            lambda: c.send([Source("a", keep=none)], "b", "all"),
            lambda: c.send("a", [Destination("b", up_to=none)], 1),
            lambda: c.transfer("a", "b", 1, conditions=[Condition("a", posted_gte=0, version=none)]),
        ]
        for call in calls:
            self.assertRaisesRegex(TypeError, "is None. Give a value, or leave the argument out", call)

    def test_an_empty_filter_is_refused(self) -> None:
        c = self.client
        calls: dict[Callable[..., object], tuple[list[object], list[str]]] = {
            c.transfers: ([], ["account", "ledger", "labels", "kinds", "results", "codes", "time_zone"]),
            c.accounts: ([], ["ledger", "prefix", "pattern", "labels"]),
            c.statement: (["a"], ["ledger", "labels"]),
            c.report: (["EUR"], ["prefix", "ledgers"]),
            c.chart: (["EUR"], ["account"]),
            c.list_events: ([], ["types", "accounts", "ledgers"]),
            c.join_events: (["billing"], ["types", "accounts", "ledgers"]),
            c.consume: ([], ["stream", "filter"]),
        }
        for call, (args, filters) in calls.items():
            for name in filters:
                values: list[object] = ["", " ", [], {}, iter([]), None]
                for value in values:
                    with self.assertRaisesRegex((ValueError, TypeError), f"The argument {name} is (empty|None)"):
                        list(cast(list[object], call(*args, **{name: value})))
        self.assertRaisesRegex(ValueError, "account is empty", list, c.transfers(""))
        labels = cast(dict[str, str], {"note": None})
        self.assertRaisesRegex(TypeError, "label 'note' is None", c.transfer, "a", "b", 1, labels=labels)
        self.assertRaisesRegex(TypeError, "label 'note' is None", c.update_account, "a", labels=labels)

    def test_a_wrong_type_names_its_argument(self) -> None:
        c = self.client
        cases: list[tuple[str, Callable[..., object], list[object], dict[str, object]]] = [
            ("credit_account must be a str, not the int 42", c.transfer, ["a", 42, 1], {}),
            ("debit_account must", Transfer, [None, "b", 1], {}),
            ("id must be a str or a UUID", c.transfer, ["a", "b", 1], {"id": 7}),
            ("labels['order'] must be a str", c.send, ["a", "b", 1], {"labels": {"order": 7}}),
            ("destinations[0].share must", c.send, ["a", [Destination("b", share=cast(str, 1))], 1], {}),
            ("transfers[0] must be a Transfer", c.transaction, [[("a", "b", 1)]], {}),
            ("pending must be a bool", c.transfer, ["a", "b", 1], {"pending": "false"}),
            ("expires_in must be a timedelta", c.hold, ["a", "b", 1], {"expires_in": 60}),
            ("timeout must be a float", c.hold, ["a", "b", 1], {"timeout": timedelta(days=7)}),
            ("at must be a datetime or a date", c.balance, ["a"], {"at": "2024-01-01"}),
            ("frozen must be 'none', 'debits'", c.update_account, ["a"], {"frozen": True}),
            ("parameters[0] must", c.sql, ["SELECT $1", [0.1]], {}),
            ("account must", list, [c.transfers(cast(str, 42))], {}),
        ]
        for message, call, args, kwargs in cases:
            self.assertRaisesRegex(TypeError, re.escape(f"The argument {message}"), call, *args, **kwargs)

    def test_values_keep_their_meaning(self) -> None:
        self.assertEqual(amount_text(Decimal("1E+3")), "1000")
        self.assertEqual(amount_text(Decimal("1E-8")), "0.00000001")
        self.assertEqual(milliseconds(timedelta(microseconds=1)), 1)

    def test_a_date_begins_in_the_zone_of_the_call(self) -> None:
        c = self.client
        day = date(2025, 6, 1)
        for zone in ("America/New_York", "UTC-4", "-04:00", "-0400"):
            self.assertEqual(microseconds(day, zone), microseconds(datetime(2025, 6, 1, 4, tzinfo=UTC)))
        calls: list[Callable[[], object]] = [
            lambda: c.transfer("a", "b", 1, effective_time=day, time_zone="Mars"),
            lambda: c.balance("a", before=day, time_zone="Mars"),
            lambda: c.totals("USD", "a", before=day, time_zone="Mars"),
            lambda: list(c.statement("a", since=day, time_zone="Mars")),
            lambda: list(c.transfers("a", before=day, time_zone="Mars")),
        ]
        for call in calls:
            self.assertRaisesRegex(ValueError, "time zone Mars is unknown", call)

    def test_a_failure_has_the_generated_id_and_survives_pickling(self) -> None:
        with self.assertRaises(CallFailed) as raised:
            self.client.transfer("a", "b", 1)
        error = pickle.loads(pickle.dumps(raised.exception))
        self.assertEqual((error.reason, len(error.id)), ("NO_CLUSTER", 36))

    def test_a_closed_client_refuses_calls(self) -> None:
        self.client.close()
        self.assertRaisesRegex(CallFailed, "CLIENT_CLOSED", self.client.balance, "a")

    def test_both_clients_have_the_same_methods_and_arguments(self) -> None:
        self.assertEqual(*([name for name in dir(each) if name[0] != "_"] for each in (Client, AsyncClient)))
        self.assertEqual(inspect.signature(Client), inspect.signature(AsyncClient))

    def test_the_token_keeps_the_newest_position_of_each_partition(self) -> None:
        seen = SeenPositions()
        for token, merged in [
            ("AQABAIQDAAAAAAAA-yNFZ4mrze8", "AQABAIQDAAAAAAAA-yNFZ4mrze8"),
            ("AQABAAUAAAAAAAAA-yNFZ4mrze8", "AQABAIQDAAAAAAAA-yNFZ4mrze8"),
            ("AvsjRWeJq83vAAABAAAAAAAAAQAAAAAABw", "AvsjRWeJq83vAAABAAAAAAAAAQAAAAADhA"),
            ("AwAA", ""),
        ]:
            seen.observe(token)
            self.assertEqual(seen.token(), merged)
