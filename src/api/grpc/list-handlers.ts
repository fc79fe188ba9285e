/**
 * The handlers of the frequent calls. Each takes a list of requests: consecutive calls of a BatchCalls message, which share
 * one permission check for the method, one timer and one wait for the leader, or a call that came alone.
 */
import { hash } from 'node:crypto';
import { NodeError } from '../../errors/node-error';
import { PACKED_ROW_BYTES } from '../../ledger/codecs/packed-rows';
import { normaliseName } from '../../ledger/commands/identifiers';
import { type LedgerReader } from '../../ledger/reader';
import { payeesOf, payersOf } from '../../ledger/splits/split';
import { DERIVED_KEY_PREFIX, type ProducedRecord } from '../../log/produced-record';
import { type Lanes, ONLY_PARTITION } from '../../partitions/admission';
import { type Ledger } from '../../partitions/ledger';
import { accountsOfRow } from '../../partitions/packed-rows';
import { partitionOfHandle } from '../../placement/account-placement';
import { type Answer, mapAnswer } from '../../platform/answer';
import type * as wire from '../../proto/generated/ledger-v1';
import { type ProduceRequest, type ProduceResponseOut } from '../../proto/generated/log-v1';
import { serverDefinition } from '../../proto/load';
import { MalformedRequest } from '../../proto/malformed';
import { streamObject } from '../../security/permissions/objects';
import { type CallContext } from '../../service/call-context';
import { noteRefusal, remainingWorkMs } from '../../service/deadline';
import { type CallWrite, checkCount, ItemsWrite, mayStayTranscoded, transcodedWrite } from '../../service/encode';
import { readableAccount } from '../../service/ledger/readable';
import { readAt } from '../../service/ledger/reads';
import { TranscodedTransfers, TransferTranscoder } from '../../service/ledger/transcoded-transfers';
import { type TransferBatch, transferBatch } from '../../service/ledger/transfer-batch';
import { splitResult } from '../../service/transactions/run-transaction';
import { answerOfOlderSplit, CheckedSend, knownSend, routedSend, send } from '../../service/transactions/send';
import { hasOutdatedGrants, sendWithCurrentGrants } from '../../service/transactions/send-grants';
import { appendRecords, write, type WriteTarget } from '../../service/write';
import { type GrpcApi, type ListHandler } from './grpc-api';
import { balanceToWire, decodeConsistency, transactionResult, transferResult } from './ledger-codec';
import { destinationOf, hasNoDeduplication, producedRecord, produceResponse } from './record-codec';
import { decidedToWire } from './transaction-calls';

const DIGEST_BYTES = 16;

/** All records of a list go to the same partition. */
export function produceHandler({ node, limits, partitions }: GrpcApi): ListHandler<ProduceRequest, ProduceResponseOut> {
  // By the next tick, all pending promise callbacks have run, including the other calls of the same message.
  const target: WriteTarget = { ledger: node.ledger, defer: (task) => process.nextTick(task) };
  const hasKey = ({ record }: ProduceRequest): boolean => record !== null && record.key.length > 0;
  const isSamePlace = (a: ProduceRequest, b: ProduceRequest): boolean =>
    (a.stream === '' || a.partition !== undefined) && a.stream === b.stream && a.partition === b.partition;
  return {
    // A record that is refused as a duplicate or as out of sequence would fail every record in the same chunk.
    canJoin: (a, b) => isSamePlace(a, b) && hasKey(a) === hasKey(b) && hasNoDeduplication(a) && hasNoDeduplication(b),
    async handle(requests, context) {
      const first = requests[0]!;
      context.access.authorize('produce', streamObject(first.stream));
      const check = (request: ProduceRequest): ProducedRecord => withKeyOf(context, producedRecord(request, limits));
      const checked = requests.map((request) => mapAnswer(request, check));
      for (const one of checked) if (one instanceof Error) noteRefusal(context.budget, one);
      const records = checked.filter((one): one is ProducedRecord => !(one instanceof Error));
      if (records[0] === undefined) return checked as Error[];
      const [to] = await partitions.choose([destinationOf(first, records[0])], context.budget);
      const appended = await appendRecords(target, to!, records, context);
      let next = 0;
      return checked.map((one) => (one instanceof Error ? one : produceResponse(appended[next++]!, to!.partition)));
    },
  };
}

/**
 * Lets the metadata of a unary call identify a record that does not identify itself. An interceptor may send one key
 * with several records, so only the same record of the same caller counts as a retry.
 */
function withKeyOf({ caller, idempotencyKey }: CallContext, record: ProducedRecord): ProducedRecord {
  if (!idempotencyKey || record.idempotencyKey !== '' || record.producer) return record;
  const content = [caller.subject, idempotencyKey, record.key.toString('base64'), hash('sha256', record.value)];
  const digest = hash('sha256', JSON.stringify(content), 'buffer').toString('base64url', 0, DIGEST_BYTES);
  return { ...record, idempotencyKey: DERIVED_KEY_PREFIX + digest };
}

type Transfers = TranscodedTransfers | wire.CreateTransfersRequest;

/** With several partitions, each call comes alone, because one partition that is slow or down would hold up the list. */
export function transfersHandler(api: GrpcApi): ListHandler<Transfers, wire.CreateTransfersResponseOut> {
  const [{ limits }, { ledger }, reader] = [api, api.node, new TransferTranscoder({ transfers: 1, sequence: 0 })];
  const countOf = (one: Transfers): number => (one instanceof TranscodedTransfers ? one.count : one.transfers.length);
  const isValid = (one: Transfers): boolean => countOf(one) > 0 && countOf(one) <= limits.batchItems;
  return {
    decode(bytes, access) {
      const one = ledger.partitionCount === 1 ? reader.read(bytes) : undefined;
      return one && isValid(one) && mayStayTranscoded(ledger, one, access) ? one : undefined;
    },
    canJoin: (first, next) =>
      ledger.partitionCount === 1 &&
      first instanceof TranscodedTransfers === next instanceof TranscodedTransfers &&
      isValid(first) &&
      isValid(next),
    // This is not async, because that would keep the decoded requests in memory, where the garbage collector copies them.
    handle(requests, context) {
      for (const request of requests) checkCount(countOf(request), limits, 'transfers');
      const encode = (one: Transfers, state: LedgerReader): TransfersCall => {
        if (one instanceof TranscodedTransfers) {
          const groups = one.transaction === '' ? [] : [{ id: one.transaction, first: 0, count: one.count }];
          return Object.assign(transcodedWrite(ledger, one, context), { groups });
        }
        const { commands, groups } = transferBatch(one.transfers, state);
        return Object.assign(new ItemsWrite(commands, 'transfers', limits), { groups });
      };
      const encodeAll = (state: LedgerReader): TransfersCall[] => requests.map((one) => encode(one, state));
      if (requests[0] instanceof TranscodedTransfers) return writeAll(api.batches, encodeAll(ledger.reader), context);
      const encoding = ledger.lookUp(remainingWorkMs(context.budget), encodeAll);
      return encoding.then((calls) => writeAll(api.transfers, calls, context));
    },
  };
}

type TransfersCall = CallWrite & Pick<TransferBatch, 'groups'>;
type TransfersAnswer = Answer<wire.CreateTransfersResponseOut>;

async function writeAll(target: WriteTarget, calls: TransfersCall[], context: CallContext): Promise<TransfersAnswer[]> {
  return (await write(target, calls, context)).map((answer, i) =>
    mapAnswer(answer, ({ outcomes, position }) => {
      const groups = calls[i]!.groups.map((group) => transactionResult(group, outcomes));
      return { results: outcomes.map(transferResult), position, groups };
    }),
  );
}

/** A send that needs a read before it can be written stays undecided by `decode`, and comes alone. */
export function sendHandler(api: GrpcApi): ListHandler<CheckedSend | wire.SendRequest, wire.TransactionResponseOut> {
  const [{ limits, transfers }, { ledger }] = [api, api.node];
  const [services, method] = [{ ledger, transfers }, serverDefinition('ledger.v1.Ledger').Send!];
  return {
    decode(bytes, access) {
      // The placement of accounts is unknown until the first ledger exists.
      const isRouted = ledger.partitionCount > 1 && ledger.readerOf(0).ledgerByNumber(1) !== undefined;
      // A caller that may not send at all must be told so, and must not get the errors of validation.
      if (!(isRouted || ledger.partitionCount === 1) || !access.grants.allowsAny('transfer')) return undefined;
      const request = method.requestDeserialize(bytes) as wire.SendRequest | MalformedRequest;
      if (request instanceof MalformedRequest || request.dry_run) return undefined;
      const known = isRouted ? routedSend(request, ledger, access) : knownSend(request, ledger, access);
      return known && known.count <= limits.batchItems ? known : undefined;
    },
    destinationOf: (request) => (request instanceof CheckedSend ? request.destination : undefined),
    canJoin: (first, next) => first instanceof CheckedSend && next instanceof CheckedSend,
    async handle(requests, context) {
      if (!(requests[0] instanceof CheckedSend)) return [decidedToWire(await send(services, requests[0]!, context))];
      const sends = requests as readonly CheckedSend[];
      const writes = sends.map(({ records }) => new ItemsWrite(records, 'id', limits));
      return (await write(transfers, writes, context)).map((answer, i) =>
        mapAnswer(answer, ({ outcomes, position }) => {
          const { split, records } = sends[i]!;
          const result = splitResult(split, records, { outcomes, balances: [], position });
          const later = hasOutdatedGrants(result)
            ? sendWithCurrentGrants(services, split, false, context)
            : answerOfOlderSplit(services, split, result, false, context);
          return later?.then(decidedToWire) ?? decidedToWire(result);
        }),
      );
    },
  };
}

/** Answers several calls from one state. With several partitions, a slow one would delay the reads of the others. */
export function balanceHandler(api: GrpcApi): ListHandler<wire.GetBalanceRequest, unknown> {
  const { ledger } = api.node;
  const isCurrent = ({ at, grants }: wire.GetBalanceRequest): boolean => at === null && !grants;
  const isAlike = (a: wire.Consistency | null, b: wire.Consistency | null): boolean =>
    a?.level === b?.level && a?.token === b?.token && a?.max_staleness_ms === b?.max_staleness_ms;
  return {
    canJoin: (a, b) =>
      ledger.partitionCount === 1 && isCurrent(a) && isCurrent(b) && isAlike(a.consistency, b.consistency),
    async handle(requests, context) {
      if (requests.length === 1) return [await api.handlerOf('GetBalance')(requests[0], context)];
      const consistency = decodeConsistency(requests[0]!.consistency);
      const { value, position } = await readAt(ledger, consistency, context.budget, (reader) =>
        requests.map(({ account }) =>
          mapAnswer(account, (name) => balanceToWire(readableAccount(reader, context.access, name, 'account'))),
        ),
      );
      return value.map((balance) => (balance instanceof Error ? balance : { balance, grants: [], position }));
    },
  };
}

type DecodedWrite = Partial<wire.SendRequest & wire.CreateTransfersRequest & Pick<wire.SubmitBatchRequest, 'rows'>>;

/** Returns the partitions of the accounts that a request names. A request that names none has no order. */
export function ledgerLanes(ledger: Ledger, request: unknown): Lanes {
  if (ledger.partitionCount === 1) return ONLY_PARTITION;
  const lanes = new Set<number>();
  const add = (account: string | number): true => {
    if (typeof account === 'number' && account !== 0) lanes.add(partitionOfHandle(account));
    if (typeof account === 'string' && account !== '') lanes.add(ledger.partitionOf(normaliseName(account) ?? ''));
    return true;
  };
  try {
    if (request instanceof CheckedSend) {
      const { destination, split } = request;
      if (typeof destination === 'number') lanes.add(destination);
      else [...payersOf(split.order), ...payeesOf(split.order)].forEach(add);
    } else if (request instanceof TranscodedTransfers) request.everyUse((_, name) => add(name));
    else {
      const { from = [], to = [], transfers = [], rows } = request as DecodedWrite;
      for (const { account } of [...from, ...to]) add(account);
      for (const one of transfers)
        [one.debit_account, one.credit_account, Number(one.debit_handle), Number(one.credit_handle)].forEach(add);
      for (let row = 0; rows && row < Math.floor(rows.length / PACKED_ROW_BYTES); row++)
        accountsOfRow(rows, row).forEach(add);
    }
  } catch (error) {
    // The node does not know yet how accounts are placed. The write itself waits for that.
    if (!(error instanceof NodeError)) throw error;
  }
  return lanes;
}
