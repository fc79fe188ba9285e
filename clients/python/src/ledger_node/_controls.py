"""Recognizes the fields that an older node would silently ignore."""

from google.protobuf.message import Message

from ._field_rules import FIELD_RULES, VALUE_RULES

# All nodes support a rules version before it becomes active.
NEWEST_REQUIRED_RULES = max([0, *(version for version, _ in FIELD_RULES.values()), *VALUE_RULES.values()])


def required_rules(message: Message) -> int:
    """Returns the rules version that a request needs, or 0."""
    version = 0
    for field, value in message.ListFields():
        if not field.full_name.startswith("ledger.v1."):
            break
        required, unless = FIELD_RULES.get(field.full_name, (0, None))
        if required and isinstance(value, str):
            required = VALUE_RULES.get((field.full_name, value), required)
        if unless is None or value != unless:
            version = max(version, required)
        if field.message_type:
            version = max(version, *map(required_rules, [value] if isinstance(value, Message) else value))
    return version
