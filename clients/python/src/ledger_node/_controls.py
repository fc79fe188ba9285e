"""Recognizes the fields that an older node would silently ignore."""

from google.protobuf.message import Message

# All nodes support a rules version before it becomes active.
NEWEST_REQUIRED_RULES = 6

_FIELDS_OF_RULES_5 = {
    "force",
    "return_balances",
    "frozen",
    "spending_limits",
    "overdrawn",
    "keep",
    "posted_less_holds_gte",
}


def required_rules(message: Message) -> int:
    """Returns the rules version that a request needs, or 0."""
    version = 0
    for field, value in message.ListFields():
        if not field.full_name.startswith("ledger.v1."):
            break
        if (
            field.name == "locked"
            or field.full_name == "ledger.v1.FollowUpRequest.share"
            or (field.name == "divide" and value != "proportional")
        ):
            return 6
        if field.name in _FIELDS_OF_RULES_5 or field.full_name == "ledger.v1.SendDestination.max":
            version = max(version, 5)
        elif field.message_type:
            version = max(version, *map(required_rules, [value] if isinstance(value, Message) else value))
    return version
