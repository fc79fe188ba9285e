"""Charts, reports and closes, against a real node with a projection. It needs `npm run build`."""

from collections.abc import Iterator
from datetime import UTC, date, datetime
from decimal import Decimal

import pytest

from ledger_node import UNLIMITED, CallFailed, Chart, ChartEntry, Client, Earnings, Grant, Refused, SpendingLimit, stale
from ledger_node.proto.accounting_pb2 import ReconcileRequest
from ledger_node.testing import TemporaryNode


@pytest.fixture(scope="module")
def client() -> Iterator[Client]:
    with TemporaryNode() as node:
        # On a busy machine, the projection can take minutes to start.
        node.client.report("USD", timeout=240)
        yield node.client


def open_books(client: Client, ledger: str, scale: int) -> None:
    client.create_ledger(ledger, scale=scale, auto_open=True)
    client.set_chart(ledger, [ChartEntry("bank:*", "asset", min_balance=UNLIMITED), ChartEntry("sales:*", "income")])


def sell(client: Client, ledger: str, amount: str, day: date) -> None:
    client.transfer(f"bank:{ledger}", f"sales:{ledger}", amount, ledger=ledger, effective_time=day)


def test_sql_returns_all_rows_or_fails(client: Client) -> None:
    series = "SELECT generate_series(1, $1::int)"
    assert len(client.sql(series, [1500]).rows) == 1500
    assert client.sql(series, [1500], max_rows=2, consistency=stale()).truncated
    with pytest.raises(CallFailed, match="too large"):
        client.sql(series, [10_001])


def test_a_chart_can_be_read_and_set_again(client: Client) -> None:
    client.create_ledger("CHF", scale=2, auto_open=True)
    assert client.chart("CHF") == Chart([], strict=False)
    wallets = ChartEntry(
        "wallets:*",
        "liability",
        auto_open=False,
        min_balance=-5,
        max_balance=UNLIMITED,
        spending_limits=(SpendingLimit(per="day", amount=Decimal("2.50"), count=3, time_zone="Europe/Zurich"),),
        locked=True,
    )
    chart = client.set_chart("CHF", [wallets, ChartEntry("cash", "asset", max_balance=0)], strict=True)
    cash = ChartEntry("cash", "asset", auto_open=True, min_balance=0, max_balance=0)
    assert chart == Chart([wallets, cash], strict=True)
    assert client.set_chart("CHF", client.chart("CHF").entries, strict=True) == chart
    assert [entry.pattern for entry in client.chart("CHF", account="wallets:7").entries] == ["wallets:7"]
    with pytest.raises(Refused, match="account_not_in_chart"):
        client.open_accounts("typo", ledger="CHF")
    with pytest.raises(ValueError, match=r"entries\[0\].type must be 'asset'"):
        client.set_chart("CHF", [ChartEntry("cash", "assets")])  # type: ignore[arg-type]


def test_a_line_that_cannot_be_booked_is_raised(client: Client) -> None:
    open_books(client, "NOK", 2)
    sell(client, "NOK", "5", date(2024, 11, 3))
    client.open_accounts("unfunded", ledger="NOK")
    statement = b"Date,Description,Amount\n2024-11-03,Sale,5.00\n2024-11-20,Fee,-1.00\n"
    with pytest.raises(Refused) as raised:
        client.reconcile(ReconcileRequest(account="bank:NOK", file=statement, apply=True, book="unfunded"))
    assert (raised.value.result, raised.value.index) == ("insufficient_funds", 3)


def test_a_period_is_previewed_closed_and_listed(client: Client) -> None:
    open_books(client, "DKK", 2)
    sell(client, "DKK", "250", date(2024, 11, 3))
    client.open_accounts("c7", ledger="DKK")
    client.open_accounts("c7:may", ledger="DKK", grant=Grant("c7", expires_at=date(2024, 6, 1)))
    client.transfer("bank:DKK", "c7:may", 10, effective_time=date(2024, 5, 1))

    preview = client.preview_close("DKK", date(2024, 12, 1), time_zone="UTC+1")
    assert (preview.accounts, preview.uncovered_accounts, preview.unswept_grants) == (3, 1, 1)
    assert preview.totals == {None: 10, "asset": -260, "liability": 0, "equity": 0, "income": 250, "expense": 0}
    assert not preview.already_closed
    assert client.closed_periods("DKK") == []

    with pytest.raises(CallFailed, match="uncovered_accounts"):
        client.report("DKK", "income_statement", accept=["unswept_grants"])
    assert client.report("DKK", "income_statement", accept=["uncovered_accounts", "unswept_grants"]).net_income == 250
    with pytest.raises(CallFailed, match="unswept_grants"):
        client.close_period("DKK", date(2024, 12, 1), time_zone="UTC+1", accept=["uncovered_accounts"])
    period = client.close_period(
        "DKK", date(2024, 12, 1), time_zone="UTC+1", accept=["uncovered_accounts", "unswept_grants"]
    )
    assert period.before == datetime(2024, 11, 30, 23, tzinfo=UTC)
    assert (period.sealed, period.totals) == (True, preview.totals)
    assert client.close_period("DKK", period.before) == period
    assert client.closed_periods("DKK") == [period]
    assert client.preview_close("DKK", period.before).already_closed
    report = client.report("DKK", "income_statement", before=period.before)
    assert (report.closed, report.uncovered_accounts, report.rates) == (True, 1, {})
    assert report.net_income == 250
    with pytest.raises(Refused, match="period_closed"):
        sell(client, "DKK", "1", date(2024, 11, 4))
    with pytest.raises(CallFailed):
        client.preview_close("DKK", date(2024, 11, 1))


def test_a_report_in_a_base_currency(client: Client) -> None:
    open_books(client, "EUR", 2)
    open_books(client, "JPY", 0)
    sell(client, "EUR", "98.50", date(2023, 6, 1))
    sell(client, "JPY", "15894", date(2024, 6, 1))
    ledgers, rates = ["EUR", "JPY"], {"JPY": Decimal("61E-4")}
    sheet = client.report("EUR", "balance_sheet", before=date(2025, 1, 1), depth=1, rates=rates, ledgers=ledgers)
    assert [(row.name, row.amount) for row in sheet.rows] == [("bank", Decimal("195.45"))]
    assert sheet.earnings == Earnings(datetime(2024, 1, 1, tzinfo=UTC), Decimal("98.50"), Decimal("96.95"))
    assert sheet.rates == {"EUR": 1, **rates}
    with pytest.raises(CallFailed, match="RATE_MISSING"):
        client.report("EUR", rates={})
    with pytest.raises(TypeError, match=r"rates\['JPY'\]"):
        client.report("EUR", rates={"JPY": 0.0061})  # type: ignore[dict-item]
    with pytest.raises(ValueError, match="ledgers is empty"):
        client.report("EUR", ledgers=[])


def test_a_date_is_a_day_of_the_ledgers_zone(client: Client) -> None:
    open_books(client, "CAD", 2)
    client.set_time_zone("CAD", "America/Toronto")
    try:
        assert client.time_zone("CAD") == "America/Toronto"
        sell(client, "CAD", "5", date(2025, 6, 1))
        assert client.balance("sales:CAD", before=datetime(2025, 6, 1, 4, tzinfo=UTC)).posted == 0
        assert client.report("CAD", "income_statement", since=date(2025, 6, 1)).net_income == 5
        with pytest.raises(ValueError, match="different time zones"):
            list(client.transfers(since=date(2025, 6, 1)))
        with pytest.raises(ValueError, match="whole day"):
            client.balance("sales:CAD", at=date(2025, 6, 1))
    finally:
        client.set_time_zone("CAD", "UTC")
