import json
import pickle
from pathlib import Path
from typing import cast

import pytest
from grpc import StatusCode

from ledger_node import CallFailed, LedgerError, OutcomeUnknown, Refused
from ledger_node._attempts import Attempts
from ledger_node._errors import outcome_unknown, overloaded
from ledger_node._names import Reason
from ledger_node.proto.ledger_pb2 import ItemResult

TABLE = json.loads((Path(__file__).parents[3] / "test/languages/endings.json").read_text())


def ending_of(answers: list[str]) -> str:
    """Takes results, and errors as a code and a reason."""
    state = Attempts()
    for answer in answers:
        code, _, reason = answer.partition(" ")
        if reason:
            last = CallFailed(StatusCode[code], cast(Reason, reason), "")
        elif failure := state.failure_of([ItemResult(result=answer)]):
            last = failure
        else:
            return "done" if answer == "ok" else "not done"
        state.note_failure(last)
    try:
        state.conclude(last, "rent")
    except CallFailed as error:
        return "unknown" if isinstance(error, OutcomeUnknown) else "not done"


@pytest.mark.parametrize(("ending", "answers"), [(ending, row) for ending, rows in TABLE.items() for row in rows])
def test_shared_table(ending: str, answers: list[str]) -> None:
    assert ending_of(answers) == ending


@pytest.mark.parametrize(
    "error",
    [
        overloaded(),
        outcome_unknown(overloaded(), "rent"),
        Refused(result="insufficient_funds", message="", id="rent", index=1, replayed=False),
    ],
)
def test_errors_survive_pickle_and_task_queues(error: LedgerError) -> None:
    for copy in pickle.loads(pickle.dumps(error)), type(error)(*json.loads(json.dumps(error.args))):
        assert (type(copy), vars(copy)) == (type(error), vars(error))


def test_args_begin_with_the_status_code() -> None:
    error = overloaded()
    code = error.args[0]
    assert (code, code.name, code.value) == (error.code, error.code.name, error.code.value)
    assert [other for other in StatusCode if code != other] == [other for other in StatusCode if other != error.code]
    assert code in {error.code}
    assert pickle.loads(pickle.dumps(code)) is error.code
