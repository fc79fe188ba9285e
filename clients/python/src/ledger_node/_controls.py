"""Recognizes the fields that a node from before the controls would silently ignore."""

from google.protobuf.message import Message

# The first rules version with the controls. All nodes support a version before it becomes active.
RULES_WITH_CONTROLS = 5

_CONTROLS = {"force", "return_balances", "frozen", "spending_limits", "overdrawn", "keep", "posted_less_holds_gte"}


def has_controls(message: Message) -> bool:
    for field, value in message.ListFields():
        if not field.full_name.startswith("ledger.v1."):
            return False
        if field.name in _CONTROLS or field.full_name == "ledger.v1.SendDestination.max":
            return True
        if field.message_type and any(map(has_controls, [value] if isinstance(value, Message) else value)):
            return True
    return False
