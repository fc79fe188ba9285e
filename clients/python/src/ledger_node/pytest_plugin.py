"""The fixtures that pytest finds as soon as this package is installed."""

from collections.abc import Iterator

import pytest

from ._client import Client
from .testing import TemporaryNode


@pytest.fixture
def ledger_node() -> Iterator[TemporaryNode]:
    """An empty node for one test, with a clock that the test can move."""
    with TemporaryNode() as node:
        yield node


@pytest.fixture
def ledger(ledger_node: TemporaryNode) -> Client:
    """A blocking client of the test's node."""
    return ledger_node.client
