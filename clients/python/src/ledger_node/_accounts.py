"""The calls for ledgers, accounts and balances."""

from collections.abc import AsyncGenerator, Iterable, Mapping, Sequence
from contextlib import aclosing
from typing import Literal

from ._arguments import names_wrong_arguments
from ._caller import LEDGER, Caller
from ._consistency import at_least
from ._errors import require_ok
from ._filters import refuses_empty_arguments
from ._inputs import (
    UNLIMITED,
    Freeze,
    Grant,
    Limit,
    SpendingLimit,
    grant_message,
    limit_change,
    limit_text,
    point_in_time,
    spending_message,
)
from ._values import OMITTED, Amount, Omitted, Time, given, is_day, label_list, names, optional_amount
from ._views import Account, Balance, account_of, balance_of, grant_balance_of
from ._zones import zone_of_read, zones_of
from .proto import ledger_pb2 as pb
from .proto.accounting_pb2 import ZoneSubject


@refuses_empty_arguments
@names_wrong_arguments
class AccountCalls:
    _caller: Caller

    async def create_ledger(
        self,
        code: str,
        *,
        scale: int,
        auto_open: bool = False,
        rounding: Literal["reject", "half_up"] = "reject",
        default_min_balance: Limit = None,
        default_max_balance: Amount | None = None,
        time_zone: str = "",
        timeout: float | None = None,
    ) -> None:
        """Creates a ledger whose amounts have `scale` decimal places. It also succeeds if an identical one exists.

        `time_zone` is the zone of all days that are given without one. The default is UTC.
        """
        spec = pb.LedgerSpec(
            code=code,
            scale=scale,
            auto_open=auto_open,
            rounding=f"ROUNDING_{rounding.upper()}",
            default_min_balance=limit_text(default_min_balance),
            default_no_min_balance=default_min_balance is UNLIMITED,
            default_max_balance=optional_amount(default_max_balance),
            time_zone=time_zone,
        )
        request = pb.CreateLedgersRequest(ledgers=[spec])
        response = await self._caller.call(
            LEDGER + "CreateLedgers", request, pb.CreateLedgersResponse, "idempotent", timeout
        )
        require_ok(response.results[0], code)

    async def open_accounts(
        self,
        accounts: Iterable[str],
        *,
        ledger: str,
        min_balance: Limit = None,
        max_balance: Amount | None = None,
        spending_limits: Sequence[SpendingLimit] | None = None,
        replace_limits: bool = False,
        grant: Grant | None = None,
        labels: Mapping[str, str] | None = None,
        user_data: int = 0,
        metadata: bytes = b"",
        timeout: float | None = None,
    ) -> None:
        """Opens each account unless an identical one exists. Raises the first refusal, but opens the other accounts."""
        request, spending = pb.OpenAccountsRequest(), spending_message(spending_limits)
        opened_names = names(accounts)
        zones = [""] * len(opened_names)
        if opened_names and grant is not None and is_day(grant.expires_at) and not grant.time_zone:
            subjects = [ZoneSubject(ledgers=[ledger], opens=name) for name in opened_names]
            zones = await zones_of(self._caller, subjects, timeout)
        for name, zone in zip(opened_names, zones, strict=True):
            request.accounts.add(
                name=name,
                ledger=ledger,
                min_balance=limit_text(min_balance),
                no_min_balance=min_balance is UNLIMITED,
                max_balance=optional_amount(max_balance),
                labels=label_list(labels),
                spending_limits=spending,
                replace_limits=replace_limits,
                grant=grant_message(grant, zone),
                user_data=user_data,
                metadata=metadata,
            )
        response = await self._caller.call(
            LEDGER + "OpenAccounts", request, pb.OpenAccountsResponse, "idempotent", timeout
        )
        for index, opened in enumerate(response.results):
            require_ok(opened.result, request.accounts[index].name, index)

    async def update_account(
        self,
        account: str,
        *,
        min_balance: Limit = None,
        max_balance: Limit = None,
        closed: bool | None = None,
        frozen: Freeze | None = None,
        unfreeze: Literal["debits", "credits", "all"] | None = None,
        locked: bool | None = None,
        spending_limits: Sequence[SpendingLimit] | Literal["default"] | None = None,
        replace_limits: bool = False,
        labels: Mapping[str, str] | None = None,
        delete_labels: Iterable[str] = (),
        timeout: float | None = None,
    ) -> None:
        """Changes the given settings. The change takes effect at most once, even if the client retries it.

        `frozen` adds to the freeze, and `unfreeze` lifts a side of it. `spending_limits` lists all limits: `[]` means
        none, and "default" means those of the chart. To leave out a limit that the account has, set `replace_limits`.
        With `locked`, only an administrator can change the freeze or limits of this call, or both if it has neither.
        """
        update = pb.AccountUpdate(
            account=account,
            min_change=limit_change(min_balance),
            min_balance=limit_text(min_balance),
            max_change=limit_change(max_balance),
            max_balance=limit_text(max_balance),
            frozen=frozen,
            unfreeze=unfreeze,
            replace_limits=replace_limits,
            spending_limits=spending_message(spending_limits),
            labels=label_list(labels),
            delete_labels=names(delete_labels),
        )
        if closed is not None:
            update.closed = closed
        if locked is not None:
            update.locked = locked
        request = pb.UpdateAccountsRequest(accounts=[update])
        response = await self._caller.call(
            LEDGER + "UpdateAccounts", request, pb.UpdateAccountsResponse, "once", timeout
        )
        require_ok(response.results[0], account)

    async def account(
        self, name: str, *, consistency: pb.Consistency | None = None, timeout: float | None = None
    ) -> Account:
        """Returns an account with its balance."""
        request = pb.GetAccountRequest(name=name, consistency=consistency)
        return account_of(
            await self._caller.call(LEDGER + "GetAccount", request, pb.GetAccountResponse, "read", timeout)
        )

    async def accounts(
        self,
        *,
        ledger: str | Omitted = OMITTED,
        prefix: str | Omitted = OMITTED,
        pattern: str | Omitted = OMITTED,
        min_posted: Amount | None = None,
        max_posted: Amount | None = None,
        min_available: Amount | None = None,
        max_available: Amount | None = None,
        order: Literal["posted", "-posted", "available", "-available"] | None = None,
        grants: bool = False,
        overdrawn: bool = False,
        unswept: bool = False,
        labels: Mapping[str, str] | Omitted = OMITTED,
        page_size: int = 1000,
        consistency: pb.Consistency | None = None,
        timeout: float | None = None,
    ) -> AsyncGenerator[Account]:
        """Yields the matching accounts of all pages. `unswept` selects the expired grants that still have money.

        The thresholds and the order refer to each account's `funds`, and need a ledger. With `grants`, the funds
        include the account's grants. An account that keeps matching is yielded exactly once, however it changes.
        """
        by_balance = pb.BalanceFilter(
            min_posted=optional_amount(min_posted),
            max_posted=optional_amount(max_posted),
            min_available=optional_amount(min_available),
            max_available=optional_amount(max_available),
            order=order,
            grants=grants,
        )
        request = pb.ListAccountsRequest(
            name_pattern=given(pattern, "pattern"),
            by_balance=by_balance if by_balance.ListFields() else None,
            ledger=given(ledger, "ledger"),
            name_prefix=given(prefix, "prefix"),
            overdrawn=overdrawn,
            labels=label_list(labels),
            page_size=page_size,
            consistency=consistency,
        )
        if unswept:
            request.unswept = unswept
        while True:
            page = await self._caller.call(LEDGER + "ListAccounts", request, pb.ListAccountsResponse, "read", timeout)
            for account in page.accounts:
                yield account_of(account)
            if not page.next_page_token:
                return
            request.page_token = page.next_page_token

    async def balance(
        self,
        account: str,
        *,
        at: Time | None = None,
        before: Time | None = None,
        time_zone: str = "",
        by_effective_time: bool | None = None,
        grants: bool = False,
        consistency: pb.Consistency | None = None,
        timeout: float | None = None,
    ) -> Balance:
        """Returns the current balance, or a past one from a node that has a projection.

        `at` includes what happened at exactly that time, and `before` does not. `grants` adds the account's
        unexpired grants and `spendable` to the current balance.
        """
        time_zone = await zone_of_read(self._caller, time_zone, [before], timeout, consistency, account=account)
        point = point_in_time(at, before, time_zone, by_effective_time)
        request = pb.GetBalanceRequest(account=account, at=point, consistency=consistency)
        if grants:
            request.grants = grants
        response = await self._caller.call(LEDGER + "GetBalance", request, pb.GetBalanceResponse, "read", timeout)
        balance = balance_of(response.balance)
        if grants:
            balance.grants = [grant_balance_of(grant) for grant in response.grants]
        return balance

    async def balances(
        self, accounts: Iterable[str], *, consistency: pb.Consistency | None = None, timeout: float | None = None
    ) -> list[Balance | None]:
        """Returns several balances from one state, with None for an unknown account."""
        request = pb.GetBalancesRequest(accounts=names(accounts), consistency=consistency)
        response = await self._caller.call(LEDGER + "GetBalances", request, pb.GetBalancesResponse, "read", timeout)
        return [balance_of(balance) if balance.ledger else None for balance in response.balances]

    async def watch_balances(self, accounts: Iterable[str]) -> AsyncGenerator[list[Balance]]:
        """Yields the balances of the accounts that exist, and then those that have changed.

        A slow reader skips intermediate balances, but never sees an older one after a newer one.
        """
        request = pb.WatchBalancesRequest(accounts=names(accounts))
        known: dict[str, pb.Balance] = {}
        responses = self._caller.follow(LEDGER + "WatchBalances", request, pb.WatchBalancesResponse)
        async with aclosing(responses):
            async for response in responses:
                request.consistency.CopyFrom(at_least(response.position.token))
                self._caller.seen.observe(response.position.token)
                changed = [each for each in response.balances if each.ledger and known.get(each.account) != each]
                known.update((balance.account, balance) for balance in changed)
                if changed:
                    yield [balance_of(balance) for balance in changed]
