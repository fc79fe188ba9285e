import pytest

from ledger_node._controls import required_rules
from ledger_node._field_rules import FIELD_RULES, VALUE_RULES
from ledger_node.proto.ledger_pb2 import FollowUpRequest


def test_marked_fields_and_values_need_their_version(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(FIELD_RULES, "ledger.v1.FollowUpRequest.divide", (98, "proportional"))
    monkeypatch.setitem(VALUE_RULES, ("ledger.v1.FollowUpRequest.divide", "per_payee"), 99)
    assert required_rules(FollowUpRequest()) == 0
    assert required_rules(FollowUpRequest(divide="proportional")) == 0
    assert required_rules(FollowUpRequest(divide="per_payee")) == 99
    assert required_rules(FollowUpRequest(id="per_payee", divide="in_order")) == 98
