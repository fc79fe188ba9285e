import asyncio
from time import monotonic

import grpc
import pytest

from ledger_node import AsyncClient, CallFailed
from ledger_node.proto.cluster_pb2 import StatusResponse


async def start_stalled_node(names: list[str]) -> tuple[grpc.aio.Server, int]:
    """The node answers only the first request for its servers, and gives the names in turn to new connections."""

    def service(name: str, method: str, answers: list[bytes]) -> grpc.GenericRpcHandler:
        async def answer(_request: bytes, _context: object) -> bytes:
            if not answers:
                await asyncio.Event().wait()
            return answers.pop(0)

        return grpc.method_handlers_generic_handler(name, {method: grpc.unary_unary_rpc_method_handler(answer)})

    statuses = [StatusResponse(cluster_id="c", node_name=name).SerializeToString() for name in names]
    server = grpc.aio.server(
        handlers=[service("cluster.v1.Cluster", "Status", statuses), service("log.v1.Log", "GetServers", [b""])]
    )
    port = server.add_insecure_port("127.0.0.1:0")
    await server.start()
    return server, port


@pytest.mark.parametrize(
    ("names", "timeout", "reason"), [("aaaa", 60, "CONNECTION_LOST"), ("a", 3, "DEADLINE"), ("ab", 3, "DEADLINE")]
)
def test_a_silent_link_is_closed_only_if_its_node_answers_on_another(names: str, timeout: int, reason: str) -> None:
    async def run() -> None:
        server, port = await start_stalled_node(list(names))
        try:
            async with AsyncClient(f"127.0.0.1:{port}") as client:
                directory = client._caller.session.directory()
                link = await directory.pick(monotonic() + 60, True)
                directory.probe_all()
                with pytest.raises(CallFailed) as failure:
                    await link.unary("/log.v1.Log/GetServers", b"", timeout)
                assert failure.value.reason == reason
        finally:
            await server.stop(None)

    asyncio.run(run())


def test_an_unanswered_short_call_starts_the_check(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("ledger_node._directory._PROBE_INTERVAL", 600)

    async def run() -> None:
        server, port = await start_stalled_node(list("aaaa"))
        try:
            async with AsyncClient(f"127.0.0.1:{port}") as client:
                directory = client._caller.session.directory()
                link = await directory.pick(monotonic() + 60, True)
                directory.expect_answer(link, 3)
                with pytest.raises(CallFailed) as failure:
                    await link.unary("/log.v1.Log/GetServers", b"", 60)
                assert failure.value.reason == "CONNECTION_LOST"
        finally:
            await server.stop(None)

    asyncio.run(run())
