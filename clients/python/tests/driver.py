"""Makes the calls of the shared scenarios. test/languages/driver.ts defines the input and output."""

import asyncio
import json
import sys
import traceback
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from decimal import Decimal
from typing import Literal

import ledger_node as ledger
from ledger_node import OMITTED
from ledger_node.proto.log_pb2 import ProduceResponse, Stream

IS_BLOCKING = sys.argv[1:] == ["blocking"]
EitherClient = ledger.Client | ledger.AsyncClient
EPOCH, MICROSECOND = datetime.fromtimestamp(0, UTC), timedelta(microseconds=1)
clients: dict[str, EitherClient] = {}


@dataclass
class Request:
    n: int
    call: str
    client: str
    addresses: list[str] = field(default_factory=list)
    caFile: str | None = None
    certFile: str | None = None
    keyFile: str | None = None
    tokenFile: str | None = None
    clusterId: str | None = None
    timeoutMs: int = 0
    attemptTimeoutMs: int = 0
    delayMs: int = 0
    retentionMs: int = 0
    partitions: int = 1
    id: str | None = None
    after: str = ""
    of: str = ""
    payer: str = ""
    to: str = ""
    fee: str = ""
    amount: str = "0"
    account: str = ""
    accounts: list[str] = field(default_factory=list)
    labels: dict[str, str] = field(default_factory=dict)
    ledger: str = ""
    prefix: str = ""
    stream: str = ""
    consumer: str = ""
    value: str = ""
    start: Literal["earliest", "latest"] = "earliest"
    failAt: str | None = None
    pending: bool = False
    unlimited: bool = False
    ownWrites: bool = False
    force: bool = False
    returnBalances: bool = False
    overdrawn: bool = False
    frozen: Literal["none", "debits", "credits", "all"] | None = None
    locked: bool | None = None
    newestFirst: bool = False
    share: str | None = None
    divide: Literal["in_order"] | None = None
    backup: str | None = None
    keep: str | None = None
    max: str | None = None
    floor: str | None = None
    dailyLimit: str | None = None
    upTo: str | None = None
    grants: bool = False
    unswept: bool = False
    expiresAt: int = 0
    priority: int | None = None


def connect(r: Request) -> object:
    client = clients[r.client] = (ledger.Client if IS_BLOCKING else ledger.AsyncClient)(
        r.addresses,
        tls=ledger.Tls(ca_file=r.caFile, cert_file=r.certFile, key_file=r.keyFile) if r.caFile else None,
        access_token=ledger.token_file(r.tokenFile) if r.tokenFile else None,
        cluster_id=r.clusterId,
        timeout=r.timeoutMs / 1000,
        attempt_timeout=r.attemptTimeoutMs / 1000,
    )
    return client.__enter__() if isinstance(client, ledger.Client) else client.__aenter__()


def spending_limits(amount: str | None) -> list[ledger.SpendingLimit] | None:
    if amount is None:
        return None
    return (
        []
        if amount == "none"
        else [ledger.SpendingLimit(per="day", amount=amount, count=20, time_zone="Europe/Berlin")]
    )


def grant_of(r: Request) -> ledger.Grant:
    expires_at = EPOCH + r.expiresAt * MICROSECOND if r.expiresAt else None
    return ledger.Grant(r.of, expires_at=expires_at, priority=r.priority)


def produce(c: EitherClient, r: Request) -> object:
    if r.id:
        return c.produce(r.value, stream=r.stream, key=r.value, idempotency_key=r.id)
    return c.produce(r.value, stream=r.stream, key=r.value)


def microseconds(time: datetime | None) -> int:
    return (time - EPOCH) // MICROSECOND if time else 0


def start(r: Request) -> object:
    if r.call == "connect":
        return connect(r)
    c, amount = clients[r.client], Decimal(r.amount)
    legs = [ledger.Transfer(r.payer, r.to, amount), ledger.Transfer(r.payer, r.fee, 1)]
    shares = [
        ledger.Destination(r.to, share="90%", max=r.max or OMITTED, up_to=r.upTo or OMITTED),
        ledger.Destination(r.fee, share="remaining"),
    ]
    retention = timedelta(milliseconds=r.retentionMs) or None
    limits = spending_limits(r.dailyLimit)
    sources = [ledger.Source(r.payer, keep=r.keep or OMITTED, grants=r.grants)] if r.keep or r.grants else r.payer
    if r.backup:
        sources = [ledger.Source(r.payer), ledger.Source(r.backup)]
    conditions = [ledger.Condition(r.payer, posted_less_holds_gte=r.floor)] if r.floor else []
    calls: dict[str, Callable[[], object]] = {
        "close": c.close,
        "createLedger": lambda: c.create_ledger(r.ledger, scale=2),
        "open": lambda: c.open_accounts(
            r.accounts, ledger=r.ledger, min_balance=ledger.UNLIMITED if r.unlimited else None, spending_limits=limits
        ),
        "openGrant": lambda: c.open_accounts(r.account, ledger=r.ledger, grant=grant_of(r)),
        "closeAccount": lambda: c.update_account(r.account, closed=True),
        "update": lambda: c.update_account(
            r.account,
            frozen=r.frozen,
            locked=r.locked,
            spending_limits="default" if r.dailyLimit == "default" else limits,
        ),
        "transfer": lambda: c.transfer(
            r.payer,
            r.to,
            amount,
            id=r.id,
            pending=r.pending,
            labels=r.labels,
            conditions=conditions,
            force=r.force,
            return_balances=r.returnBalances,
        ),
        "post": lambda: c.post(r.of, amount, debit_account=r.payer, credit_account=r.to, id=r.id, force=r.force),
        "adjust": lambda: c.adjust(r.of, amount),
        "void": lambda: c.void(r.of),
        "reverse": lambda: c.reverse(r.of, amount),
        "transaction": lambda: c.transaction(legs, id=r.id, force=r.force, return_balances=r.returnBalances),
        "send": lambda: c.send(
            sources, shares, amount, id=r.id, pending=r.pending, force=r.force, return_balances=r.returnBalances
        ),
        "postTransaction": lambda: c.post_transaction(
            r.of, amount or OMITTED, ledger=r.ledger or None, share=r.share or OMITTED, divide=r.divide, id=r.id
        ),
        "voidTransaction": lambda: c.void_transaction(
            r.of, amount or OMITTED, ledger=r.ledger or None, share=r.share or OMITTED, divide=r.divide, id=r.id
        ),
        "reverseTransaction": lambda: c.reverse_transaction(
            r.of,
            amount or OMITTED,
            ledger=r.ledger or None,
            share=r.share or OMITTED,
            divide=r.divide,
            id=r.id,
            force=r.force,
            return_balances=r.returnBalances,
        ),
        "settle": lambda: c.settle(
            r.of, r.amount, sources=sources or None, destinations=shares if r.fee else r.to or None, labels=r.labels
        ),
        "label": lambda: c.label_transfer(r.id or "", r.labels),
        "labelTransaction": lambda: c.label_transaction(r.id or "", r.labels),
        "holds": lambda: c.holds(r.account, side="debit", page_size=1),
        "createStream": lambda: c.create_stream(r.stream, partitions=r.partitions, retention_age=retention),
        "setRetention": lambda: c.set_retention(r.stream, retention_age=retention),
        "produce": lambda: produce(c, r),
    }
    return (calls | reads(c, r))[r.call]()


def reads(c: EitherClient, r: Request) -> dict[str, Callable[[], object]]:
    return {
        "balance": lambda: c.balance(
            r.account, consistency=ledger.at_least(c.consistency_token) if r.ownWrites else None
        ),
        "grants": lambda: c.balance(r.account, grants=True),
        "balances": lambda: c.balances(r.accounts),
        "account": lambda: c.account(r.account),
        "getTransfer": lambda: c.get_transfer(r.id or ""),
        "getTransaction": lambda: c.get_transaction(r.id or ""),
        "accounts": lambda: c.accounts(
            prefix=r.prefix or OMITTED, overdrawn=r.overdrawn, unswept=r.unswept, page_size=2
        ),
        "byBalance": lambda: c.accounts(
            ledger=r.ledger, prefix=r.prefix or OMITTED, min_available=r.floor, order="-available", page_size=1
        ),
        "statement": lambda: c.transfers(r.account, labels=r.labels or OMITTED, page_size=2),
        "watch": lambda: c.watch_balances(r.account),
        "consume": lambda: c.consume(r.stream) if r.stream else c.consume(),
        "join": lambda: (
            c.join(r.consumer, stream=r.stream, start=r.start) if r.stream else c.join(r.consumer, start=r.start)
        ),
        "listEvents": lambda: c.list_events(
            r.after, newest_first=r.newestFirst, accounts=r.account, types="transaction.*"
        ),
        "watchEvents": lambda: c.watch_events(accounts=r.account, types="transaction.*"),
        "joinEvents": lambda: c.join_events(r.consumer, accounts=r.account, types="transaction.*"),
    }


def balance_text(balance: ledger.ResultingBalance) -> str:
    text = f"{balance.posted} {'unlimited' if balance.available is None else balance.available}"
    return text if balance.spendable is None else f"{text} {balance.spendable}"


def answer_of(value: object) -> dict[str, object]:
    match value:
        case ledger.Receipt():
            balances = {balance.account: balance_text(balance) for balance in value.balances}
            return {"replayed": value.replayed, "moved": [leg.amount_moved for leg in value.legs], "balances": balances}
        case ledger.PastTransaction():
            return {"posted": value.posted, "labels": value.labels, "netPosted": value.net and value.net.posted}
        case ledger.Balance():
            grants = [
                [g.account, microseconds(g.expires_at), g.priority, g.posted, g.spendable] for g in value.grants or ()
            ]
            return {"posted": value.posted, "spendable": value.spendable, "grants": grants}
        case ledger.Settlement():
            ids = [receipt.id for receipt in value.receipts]
            return {"posted": value.posted, "sent": value.sent, "replayed": value.replayed, "ids": ids}
        case list():
            return {"posted": [balance.posted for balance in value]}
        case ledger.Account():
            left = [f"{each.amount_left} {each.count_left} {each.time_zone}" for each in value.spending_limits]
            grant = (g := value.grant) and [g.of, microseconds(g.expires_at), g.priority, g.expired]
            controls = {"closed": value.closed, "frozen": value.frozen, "freezeLocked": value.freeze_locked}
            return {**controls, "left": left, "grant": grant}
        case ledger.PastTransfer():
            return {"amount": value.amount, "force": value.force}
        case ProduceResponse():
            return {"replayed": value.replayed}
        case Stream():
            return {"retentionMs": value.retention_ms}
        case ledger.EventPage():
            types = [event.type for event in value.events]
            return {"types": types, "next": value.next_cursor, "hasMore": value.has_more}
    return {}


def text_of(item: object) -> str:
    match item:
        case ledger.Account():
            return f"{item.name} {item.funds.posted} {item.funds.available}" if item.funds else item.name
        case ledger.PastTransfer():
            return item.id if item.change is None else str(item.change)
        case ledger.Event():
            amount = item.requested.amount if item.requested else item.transfers[0].amount_moved
            return " ".join([item.object_id, str(amount), *sorted(str(balance.posted) for balance in item.balances)])
        case ledger.Record():
            return item.ledger_record.open_account.name if item.ledger_record else item.value.decode()
        case [ledger.Balance() as balance]:
            return str(balance.posted)
    raise TypeError(item)


def reply(r: Request, **fields: object) -> None:
    print(json.dumps({"n": r.n, **fields}, default=str), flush=True)


async def next_item(items: object) -> object:
    if isinstance(items, Iterator):
        return await asyncio.to_thread(next, items, None)
    return await anext(items, None) if isinstance(items, AsyncIterator) else None


async def serve(r: Request) -> None:
    try:
        value = await asyncio.to_thread(start, r) if IS_BLOCKING else start(r)
        if isinstance(value, Awaitable):
            value = await value
        while (item := await next_item(value)) and text_of(item) != r.failAt:
            await asyncio.sleep(r.delayMs / 1000)
            reply(r, item=text_of(item))
        reply(r, answer=answer_of(value))
    except ledger.Refused as refusal:
        reply(r, answer={"refused": refusal.result, "index": refusal.index})
    except ledger.CallFailed as error:
        reply(r, answer={"error": error.reason, "message": error.message, "id": error.id})
    except Exception:
        reply(r, answer={"error": "UNEXPECTED", "message": traceback.format_exc()})


async def main() -> None:
    asyncio.get_running_loop().set_default_executor(ThreadPoolExecutor(128))
    async with asyncio.TaskGroup() as tasks:
        while line := await asyncio.to_thread(sys.stdin.readline):
            fields = json.loads(line)
            tasks.create_task(serve(Request(payer=fields.pop("from", ""), **fields)))
        for name in clients:
            await serve(Request(0, "close", name))


asyncio.run(main())
