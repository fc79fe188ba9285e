/** `log.v1.Log`: the general-purpose log service. */
import { type UntypedServiceImplementation } from '@grpc/grpc-js';
import { type ConsumeResponseOut, type GetServersResponse } from '../../proto/generated/log-v1';
import { streamObject } from '../../security/permissions/objects';
import { type GroupPort, type RecordPage } from '../../group/node-port';
import { type Budget, remainingTimeoutMs, remainingWorkMs, withTimeout } from '../../service/deadline';
import { invalid } from '../../service/errors';
import { catchUp } from '../../service/ledger/reads';
import { offsetOutOfRange } from '../../service/streams/log-range';
import { confirmIdentity, consumeStream, partitionToRead } from './streams/consume-stream';
import { type GrpcApi, type UnaryHandlers } from './grpc-api';
import { joinConsumer } from './streams/join-consumer';
import { produceHandler } from './list-handlers';
import { produceStream } from './write-streams';
import { offsetOf, recordToWire } from './record-codec';
import { streamCalls } from './stream-calls';
import { webhookCalls } from './webhook-calls';

export function logService(api: GrpcApi): UntypedServiceImplementation {
  return {
    ...api.listMethods({ Produce: produceHandler(api) }),
    ...api.unaryMethods({
      async Consume(request, { access, budget }) {
        const { offset, filter, stream } = request;
        access.authorize('consume', streamObject(stream));
        if (filter !== null) {
          const message = 'Consume reads the record at one offset; filters are for ConsumeStream.';
          throw invalid('filter', 'FILTER_NOT_TAKEN', message);
        }
        const { port, createdAt } = await partitionToRead(api, request, budget);
        const response = await withTimeout(
          consumeOne(port, offsetOf(offset), budget),
          remainingTimeoutMs(budget),
          'read',
        );
        return { ...response, ...confirmIdentity(api, request, createdAt) };
      },
      async GetServers({ confirm_rules }, { budget }) {
        if (confirm_rules) await catchUp(api.node.ledger, budget);
        return getServers(api);
      },
    } satisfies UnaryHandlers<'partial'>),
    ProduceStream: produceStream(api),
    ConsumeStream: consumeStream(api),
    JoinConsumer: joinConsumer(api),
    ...streamCalls(api),
    ...webhookCalls(api),
  };
}

async function consumeOne(log: GroupPort, offset: number, budget: Budget): Promise<ConsumeResponseOut> {
  const { memory } = budget;
  const readPage = async (): Promise<RecordPage> => {
    if (memory) await memory.reserveLogRead();
    return log.readRecords(offset, 1, remainingWorkMs(budget));
  };
  let page = await readPage();
  if (page.records.length === 0 && offset >= page.nextOffset) {
    memory?.releaseLogRead();
    // The record may already be committed even though this node does not know it yet, so ask the leader.
    const nextOffset = Math.max(await log.leaderOffset(remainingWorkMs(budget)), page.nextOffset);
    // Clients take the end of the log from the error, so it must not be that of a node that is behind.
    page = nextOffset > offset ? await readPage() : { ...page, nextOffset };
  }
  const record = page.records[0];
  if (record === undefined) throw offsetOutOfRange(offset, page);
  return { record: recordToWire(record) };
}

function getServers(api: GrpcApi): GetServersResponse {
  const servers = api.node.cluster.servers();
  const { partitionCount, reader } = api.node.ledger;
  const replication = reader.replication();
  return {
    servers: servers.map(({ id, rpcAddr, isLeader }) => ({ id, rpc_addr: rpcAddr, is_leader: isLeader })),
    // The placement of accounts is unknown until the first ledger has been applied.
    ledger_partitions: partitionCount > 1 && reader.ledgerByNumber(1) ? partitionCount : 0,
    placement_keys: reader.hasPlacementKeys(),
    places_ids: reader.placesIds(),
    rules_version: api.node.ledger.readerOf(0).rulesVersion(),
    first_partition_empty: replication?.isFromStart === true,
    partition_leaders: replication || reader.placesIds() ? partitionLeaders(api, servers.length) : [],
  };
}

/**
 * Returns the name of each partition's leader. Returns an empty list if the partitions are on all servers and ids are
 * not placed. Clients then send all transfers to one server, because such a ledger applies them in the order of the calls.
 */
function partitionLeaders(api: GrpcApi, servers: number): string[] {
  const { partitions = [], isSpread = false } = api.node.cluster.status({ placement: true }).placement ?? {};
  const isDivided =
    partitions.length > 1 &&
    (isSpread || api.node.ledger.reader.placesIds() || partitions.some(({ nodes }) => nodes.length < servers));
  return isDivided ? partitions.map(({ leader }) => leader) : [];
}
