import pytest
from google.protobuf import descriptor_pool, json_format, message_factory

from ledger_node._controls import required_rules
from ledger_node._field_rules import FIELD_RULES
from ledger_node.proto.ledger_pb2 import FollowUpRequest


@pytest.mark.parametrize("name", FIELD_RULES)
def test_a_marked_field_needs_its_version(name: str) -> None:
    field = descriptor_pool.Default().FindFieldByName(name)
    assert field.containing_type
    message_class = message_factory.GetMessageClass(field.containing_type)
    examples = {field.TYPE_BOOL: True, field.TYPE_MESSAGE: {}}
    value = examples.get(field.type, "1")
    is_list = hasattr(getattr(message_class(), field.name), "append")
    version, unless = FIELD_RULES[name]
    message = json_format.ParseDict({field.name: [value] if is_list else value}, message_class())
    assert required_rules(message) == version
    assert required_rules(json_format.ParseDict({field.name: unless}, message_class())) == 0


def test_a_marked_value_needs_its_version_only_in_its_field() -> None:
    assert required_rules(FollowUpRequest(divide="per_payee")) == 8
    assert required_rules(FollowUpRequest(id="per_payee", divide="in_order")) == 6
