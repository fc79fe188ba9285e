# Code generated from proto by `npm run generate`. DO NOT EDIT.
"""The rules version that each field needs, and a value that means the same as omitting the field."""

FIELD_RULES: dict[str, tuple[int, str | None]] = {
    "ledger.v1.AccountUpdate.unfreeze": (10, None),
    "ledger.v1.LedgerSpec.time_zone": (10, None),
}

# The values that need a later version than their field.
VALUE_RULES: dict[tuple[str, str], int] = {}
