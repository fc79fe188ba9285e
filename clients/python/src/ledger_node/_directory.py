"""Probes every known address in the background.

Only addresses that have answered get calls, so the client also works if it can reach just one node, which then forwards
the writes.
"""

import asyncio
import random
from collections.abc import Collection, Coroutine, Sequence
from contextlib import suppress
from copy import copy
from dataclasses import dataclass, field
from time import monotonic

from grpc import StatusCode

from ._batcher import MAX_BATCH_CALLS, Batcher
from ._credentials import Tls, TokenCache
from ._errors import CallFailed, blames_node, client_closed, is_temporary, unavailable
from ._link import PROBE_TIMEOUT, Link
from ._placement import Placement
from ._window import MAX_IN_FLIGHT, MIN_IN_FLIGHT, Window
from .proto.log_pb2 import GetServersResponse

_PROBE_INTERVAL = 5
# How long a new client waits for the other addresses after the first has answered.
_FIRST_PROBE_WAIT = 0.25
# A node that drains its connections still answers the calls in flight.
_DRAIN_TIME = 3
_MAX_NODES = 64
# How long a link may take to answer a probe before a second link is tried.
_SUSPICION_TIME = 0.5
# How much longer it may stay silent once the node has answered on the second link.
_SILENCE_TIME = 1
# A call with a shorter timeout has no time for a retry if its link is probed only after an attempt has failed.
_SHORT_TIMEOUT = 7
# A node takes 1,024 calls on one connection, including streams. A probe behind them would not even be sent.
_MAX_OPEN_CALLS = 900


def backoff(failures: int) -> float:
    return min(0.025 * (1 << min(failures, 5)), 0.5) * random.uniform(0.5, 1)


async def wait_until(event: asyncio.Event, deadline: float) -> None:
    with suppress(TimeoutError):
        async with asyncio.timeout(deadline - monotonic()):
            await event.wait()


@dataclass
class _Node:
    address: str
    link: Link | None = None
    wake: asyncio.Event = field(default_factory=asyncio.Event)
    # The result of the last finished probe, and when that probe began.
    error: CallFailed | None = None
    probed_at: float = 0


class Directory:
    def __init__(self, seeds: Sequence[str], cluster_id: str | None, tls: Tls | None, tokens: TokenCache) -> None:
        self.tokens = tokens
        self.is_closed = False
        self.rules_version = 0
        self.placement = Placement(GetServersResponse())
        self.read_slots = Window(MAX_IN_FLIGHT)
        self.write_slots = Window(MIN_IN_FLIGHT)
        self._seeds = seeds
        self._tls = tls
        self._cluster_id = cluster_id
        self._is_cluster_certain = cluster_id is not None
        self._nodes: dict[str, _Node] = {}
        self._listed: set[str] = set()
        self._links: dict[Link, Batcher | None] = {}
        self._usable: list[Link] = []
        self._leader = ""
        # Different clients start with different followers.
        self._reads = random.randrange(_MAX_NODES) * MAX_BATCH_CALLS
        self._probed = asyncio.Event()
        self._tasks: set[asyncio.Task[None]] = set()

    async def pick(self, deadline: float, wants_leader: bool, avoid: Collection[Link] = ()) -> Link:
        """Waits for a usable node. Returns one of those to avoid only if there is no other."""
        if not self._is_cluster_certain:
            await self._check_seeds(deadline)
        if not self._usable:
            await self._until_usable(deadline)
        links = self._usable
        if avoid:
            links = [link for link in links if link not in avoid] or links
        links = [link for link in links if (link.name == self._leader) == wants_leader] or links
        if wants_leader:
            return links[0]
        # A follower gets a whole batch of reads in a row, because each batch costs a confirmation by the leader.
        self._reads += 1
        return links[self._reads // MAX_BATCH_CALLS % len(links)]

    def ready_leader(self, partition_leader: str | None) -> Link | None:
        """Returns the leader of a partition or else of the cluster, if it can be used without waiting."""
        if self._is_cluster_certain:
            for link in self._usable:
                if link.name == (partition_leader or self._leader):
                    return link
        return None

    def certain_cluster_id(self) -> str | None:
        return self._cluster_id if self._is_cluster_certain else None

    def is_discovering(self) -> bool:
        """Whether the first probe of an address is still running."""
        return not all(node.probed_at for node in self._nodes.values())

    def batcher(self, link: Link) -> Batcher:
        batcher = self._links[link]
        if batcher is None or batcher.replace_at <= monotonic():
            batcher = self._links[link] = Batcher(link, self._leader_named)
        return batcher

    def failed(self, link: Link) -> None:
        """Takes a node out of use until it answers a probe, and asks all nodes for the leader."""
        if link in self._usable:
            self._usable.remove(link)
            self.probe_all()

    def expect_answer(self, link: Link, call_timeout: float) -> None:
        """Starts a probe for a call with a short timeout, unless something arrives soon."""
        if call_timeout < _SHORT_TIMEOUT and link.expected_after != link.received:
            link.expected_after = link.received
            asyncio.get_running_loop().call_later(_SUSPICION_TIME, self._probe_if_silent, link, link.received)

    def _probe_if_silent(self, link: Link, received: int) -> None:
        if link.received == received:
            self.probe_all()

    def probe_all(self) -> None:
        for node in self._nodes.values():
            node.wake.set()

    async def close(self) -> None:
        self.is_closed = True
        self._usable.clear()
        self._probed.set()
        for task in self._tasks:
            task.cancel()
        if self._tasks:
            await asyncio.wait(self._tasks)
        await asyncio.gather(*(self._close_link(link, 0) for link in self._links))
        self._nodes.clear()

    def _leader_named(self, name: str) -> None:
        self._leader = name

    async def _check_seeds(self, deadline: float) -> None:
        await self._until_usable(deadline)
        end = monotonic() + min(_FIRST_PROBE_WAIT, (deadline - monotonic()) / 2)
        while monotonic() < end and not self.is_closed and self.is_discovering():
            await wait_until(self._probed, end)
        for node in self._nodes.values():
            if node.address in self._seeds and node.error and node.error.reason == "OTHER_CLUSTER":
                message = "The addresses belong to different clusters. Give those of one cluster, or a cluster_id."
                raise CallFailed(StatusCode.FAILED_PRECONDITION, "OTHER_CLUSTER", message)
        self._is_cluster_certain = True

    async def _until_usable(self, deadline: float) -> None:
        since = monotonic()
        while not self._usable:
            if self.is_closed:
                raise client_closed()
            for node in self._nodes.values():
                node.wake.set()
                # An older refusal may concern an access token that has since been renewed.
                if node.error and not is_temporary(node.error) and node.probed_at >= since:
                    raise copy(node.error)
            for address in self._seeds:
                self._add(address)
            if monotonic() >= deadline:
                problems = "; ".join(f"{node.address}: {node.error or 'no answer'}" for node in self._nodes.values())
                raise unavailable("NO_CLUSTER", f"No node of the cluster answered. {problems}")
            await wait_until(self._probed, deadline)

    def _spawn(self, work: Coroutine[None, None, None]) -> asyncio.Task[None]:
        task = asyncio.create_task(work)
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)
        return task

    def _add(self, address: str) -> None:
        if address not in self._nodes and len(self._nodes) < _MAX_NODES:
            self._nodes[address] = _Node(address)
            self._spawn(self._watch(self._nodes[address]))

    async def _watch(self, node: _Node) -> None:
        failures = 0
        while not self.is_closed and (not node.error or node.address in self._seeds or node.address in self._listed):
            started_at = monotonic()
            node.wake.clear()
            try:
                await self._probe(node)
                node.error, failures = None, 0
            except CallFailed as error:
                # The original's traceback would keep the failed channel alive, and gRPC would go on reconnecting it.
                node.error, failures = copy(error), failures + 1
                if error.reason == "CREDENTIALS_INVALID":
                    self.tokens.rejected()
            if self.is_closed:
                return
            if node.link and node.error and blames_node(node.error):
                self.failed(node.link)
            elif node.link and node.link not in self._usable:
                self._usable.append(node.link)
            node.probed_at = started_at
            self._probed.set()
            self._probed = asyncio.Event()
            await asyncio.sleep(backoff(failures))
            await wait_until(node.wake, monotonic() + _PROBE_INTERVAL)
        self._disconnect(node)
        del self._nodes[node.address]

    async def _probe(self, node: _Node) -> None:
        if node.link is None or not node.link.is_connected():
            self._disconnect(node)
            node.link = await self._connect(node.address)
        check = self._spawn(self._close_if_silent(node.link, node.address))
        try:
            answer = await node.link.unary("/log.v1.Log/GetServers", b"", PROBE_TIMEOUT)
        finally:
            check.cancel()
        response = GetServersResponse.FromString(answer)
        self.rules_version = max(self.rules_version, response.rules_version)
        for server in response.servers:
            self._add(server.rpc_addr)
            # A node that knows no leader may be cut off, so its list is no reason to forget other nodes.
            if server.is_leader:
                self._leader, self._listed = server.id, {listed.rpc_addr for listed in response.servers}
                if response.ledger_partitions > 1:
                    self.placement = Placement(response)

    async def _close_if_silent(self, link: Link, address: str) -> None:
        """Closes the link if nothing arrives on it during a probe, although the same node answers on a new one.

        A node that is only busy is as slow on the new link, and keeps this one.
        """
        received = link.received

        async def stays_silent(wait: float) -> bool:
            await asyncio.sleep(wait)
            return link.received == received and link.open_calls < _MAX_OPEN_CALLS

        if not await stays_silent(_SUSPICION_TIME):
            return
        start = monotonic()
        try:
            other = Link(address, self._tls, self.tokens)
            try:
                await other.handshake()
            finally:
                await other.close()
        except CallFailed:
            return  # The probe reports that the node does not answer.
        # Behind a load balancer, another node may answer while this one is busy.
        if other.name == link.name and await stays_silent(_SILENCE_TIME + 2 * (monotonic() - start)):
            await link.close()

    async def _connect(self, address: str) -> Link:
        link = Link(address, self._tls, self.tokens)
        try:
            await link.handshake()
            if self._cluster_id not in (None, link.cluster_id):
                message = f"The node belongs to cluster {link.cluster_id}, and this client to {self._cluster_id}."
                raise unavailable("OTHER_CLUSTER", message)
        except BaseException:
            await link.close()
            raise
        self._cluster_id = link.cluster_id
        self._links[link] = None
        return link

    def _disconnect(self, node: _Node) -> None:
        if node.link:
            self.failed(node.link)
            self._spawn(self._close_link(node.link, _DRAIN_TIME))
            node.link = None

    async def _close_link(self, link: Link, delay: float) -> None:
        await asyncio.sleep(delay)
        await link.close()
        if batcher := self._links.pop(link, None):
            await asyncio.wait([batcher.task])
