import json
import pickle
from pathlib import Path
from typing import cast

import pytest
from grpc import StatusCode
from grpc.aio import AioRpcError, Metadata

from ledger_node import CallFailed, LedgerError, OutcomeUnknown, Refused
from ledger_node._attempts import Attempts
from ledger_node._errors import from_grpc, may_have_been_applied, outcome_unknown, overloaded, with_id
from ledger_node._names import Reason
from ledger_node.proto.ledger_pb2 import ItemResult

TABLE = json.loads((Path(__file__).parents[3] / "test/languages/endings.json").read_text())


def ending_of(answers: list[str]) -> str:
    """Takes results, and errors as a code, a reason and the details that are true."""
    state = Attempts()
    for answer in answers:
        if " " in answer:
            code, reason, *details = answer.split()
            last = CallFailed(StatusCode[code], cast(Reason, reason), "", dict.fromkeys(details, "true"))
        elif failure := state.failure_of([ItemResult(result=answer)]):
            last = failure
        else:
            return "done" if answer == "ok" else "not done"
        state.note_failure(last)
    try:
        state.conclude(last, "rent")
    except CallFailed as error:
        if isinstance(error, OutcomeUnknown) and error.details.get("period_closed"):
            return f"closed with {error.reason}"
        return "unknown" if isinstance(error, OutcomeUnknown) else "not done"


@pytest.mark.parametrize(("ending", "answers"), [(ending, row) for ending, rows in TABLE.items() for row in rows])
def test_shared_table(ending: str, answers: list[str]) -> None:
    assert ending_of(answers) == ending


@pytest.mark.parametrize(
    ("message", "is_unknown"),
    [
        ("Received RST_STREAM with error code 11", True),
        ("Received message larger than max (9 vs 8)", True),
        ("Received message larger than max (9 vs 8). The ledger did not read this request.", False),
    ],
)
def test_only_the_node_refuses_without_a_reason(message: str, is_unknown: bool) -> None:
    error = from_grpc(AioRpcError(StatusCode.RESOURCE_EXHAUSTED, Metadata(), Metadata(), message))
    assert may_have_been_applied(error) == is_unknown


@pytest.mark.parametrize(
    "error",
    [
        CallFailed(code=StatusCode.UNAVAILABLE, reason="NO_LEADER", message=""),
        CallFailed(StatusCode.UNAVAILABLE, "NO_LEADER", "", {"partition": "1"}, 0.5),
        outcome_unknown(overloaded(), "rent: May\n2025."),
        outcome_unknown(overloaded(), None),
        Refused(result="insufficient_funds", message="", id="rent", index=1, replayed=False),
    ],
)
def test_errors_survive_pickle_and_task_queues(error: LedgerError) -> None:
    for copy in pickle.loads(pickle.dumps(error)), type(error)(*json.loads(json.dumps(error.args, default=repr))):
        assert (type(copy), vars(copy)) == (type(error), vars(error))


def test_args_are_the_positional_arguments() -> None:
    for error in with_id(overloaded(), "rent"), outcome_unknown(overloaded(), "rent"):
        assert error.args == (error.code, error.reason, error.message)
        assert isinstance(error.args[0], StatusCode)
        assert vars(pickle.loads(pickle.dumps(error))) == vars(error)
    error = CallFailed(StatusCode.UNAVAILABLE, "NO_LEADER", "", {"partition": "1"}, 0.5, from_server=True)
    assert with_id(error, "rent").args == (StatusCode.UNAVAILABLE, "NO_LEADER", "", {"partition": "1"}, 0.5)
