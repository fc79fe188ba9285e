/** `log.v1.Log`: the general-purpose log service. */
import { type UntypedServiceImplementation } from '@grpc/grpc-js';
import {
  type ConsumeRequest,
  type ConsumeResponseOut,
  type GetServersResponse,
  type ProduceRequest,
  type ProduceResponseOut,
} from '../../proto/log-v1';
import { streamObject } from '../../security/rights/objects';
import { type GroupPort } from '../../group/node-port';
import { appendRecords } from '../append-records';
import { type CallContext } from '../call-context';
import { within } from '../deadline';
import { invalid } from '../errors';
import { outsideLog } from '../log-range';
import { consumeStream } from './consume-stream';
import { type Door } from './door';
import { joinConsumer } from './join-consumer';
import { produceStream } from './produce-stream';
import { offsetOf, placeOf, placeOut, producedRecord, recordOut } from './record-codec';
import { streamCalls } from './stream-calls';
import { webhookCalls } from './webhook-calls';

export function logService(door: Door): UntypedServiceImplementation {
  return {
    Produce: door.unary('Produce', (request: ProduceRequest, context) => produce(door, request, context)),
    Consume: door.unary('Consume', (request: ConsumeRequest, context) => consume(door, request, context)),
    ProduceStream: produceStream(door),
    ConsumeStream: consumeStream(door),
    GetServers: door.unary('GetServers', () => getServers(door)),
    ...streamCalls(door),
    JoinConsumer: joinConsumer(door),
    ...webhookCalls(door),
  };
}

async function produce(door: Door, request: ProduceRequest, context: CallContext): Promise<ProduceResponseOut> {
  context.access.demand('produce', streamObject(request.stream));
  const record = producedRecord(request, door.limits);
  const [chosen] = await door.partitions.choose([placeOf(request, record)], context.budget);
  const { partition, port } = chosen!;
  const [place] = await appendRecords(door.port, port, [record], context);
  return placeOut(place!, partition);
}

async function consume(
  door: Door,
  { offset, filter, stream, partition }: ConsumeRequest,
  { access, budget }: CallContext,
): Promise<ConsumeResponseOut> {
  access.demand('consume', streamObject(stream));
  if (filter !== null) {
    const message = 'Consume reads the record at one offset; filters are for ConsumeStream.';
    throw invalid('filter', 'FILTER_NOT_TAKEN', message);
  }
  const log = await door.partitions.find(stream, partition, budget);
  return within(consumeOne(door, log, offsetOf(offset), budget.workMs), budget.patienceMs, 'read');
}

async function consumeOne(door: Door, log: GroupPort, offset: number, workMs: number): Promise<ConsumeResponseOut> {
  const from = door.time.now();
  const left = (): number => Math.max(1, workMs - (door.time.now() - from));
  let page = await log.readRecords(offset, 1, left());
  if (page.records.length === 0 && offset >= page.nextOffset) {
    // The record may be committed without this node knowing yet, so ask the leader.
    if ((await log.leaderOffset(left())) > offset) page = await log.readRecords(offset, 1, left());
  }
  const record = page.records[0];
  if (record === undefined) throw outsideLog(offset, page);
  return { record: recordOut(record) };
}

function getServers(door: Door): GetServersResponse {
  const servers = door.port.servers();
  return { servers: servers.map(({ id, rpcAddr, isLeader }) => ({ id, rpc_addr: rpcAddr, is_leader: isLeader })) };
}
