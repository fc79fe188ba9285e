# Code generated from proto by `npm run generate`. DO NOT EDIT.
"""The rules version that each field needs, and a value that means the same as omitting the field."""

FIELD_RULES: dict[str, tuple[int, str | None]] = {
    "ledger.v1.AccountSpec.grant": (8, None),
    "ledger.v1.AccountSpec.spending_limits": (5, None),
    "ledger.v1.AccountUpdate.frozen": (5, None),
    "ledger.v1.AccountUpdate.locked": (6, None),
    "ledger.v1.AccountUpdate.spending_limits": (5, None),
    "ledger.v1.ChartEntrySpec.locked": (6, None),
    "ledger.v1.ChartEntrySpec.spending_limits": (5, None),
    "ledger.v1.Condition.posted_less_holds_gte": (5, None),
    "ledger.v1.FollowUpRequest.divide": (6, "proportional"),
    "ledger.v1.FollowUpRequest.force": (5, None),
    "ledger.v1.FollowUpRequest.ledger": (8, None),
    "ledger.v1.FollowUpRequest.return_balances": (5, None),
    "ledger.v1.FollowUpRequest.share": (6, None),
    "ledger.v1.GetBalanceRequest.grants": (8, None),
    "ledger.v1.ListAccountsRequest.by_balance": (9, None),
    "ledger.v1.ListAccountsRequest.name_pattern": (9, None),
    "ledger.v1.ListAccountsRequest.overdrawn": (5, None),
    "ledger.v1.ListAccountsRequest.unswept": (8, None),
    "ledger.v1.SendDestination.max": (5, None),
    "ledger.v1.SendDestination.up_to": (8, None),
    "ledger.v1.SendRequest.force": (5, None),
    "ledger.v1.SendRequest.return_balances": (5, None),
    "ledger.v1.SendSource.grants": (8, None),
    "ledger.v1.SendSource.keep": (5, None),
    "ledger.v1.Transfer.force": (5, None),
    "ledger.v1.Transfer.return_balances": (5, None),
}

# The values that need a later version than their field.
VALUE_RULES: dict[tuple[str, str], int] = {
    ("ledger.v1.FollowUpRequest.divide", "per_payee"): 8,
}
