/**
 * The call with which a node that has no replica of a group queries a member's log position. Request and response are
 * JSON.
 */
import type { RecordReader } from '../storage/record-reader';
import type { Replica } from '../../raft/replica/replica';
import type { ChangeSignal } from '../change-signal';
import type { LedgerMachine } from '../ledger-machine';
import { type Consistency } from '../node-port';
import { decodeJson, encodeJson, numberField, PeerBodyError, textField } from './peer-calls';
import type { ReadBarrier } from '../read-barrier';
import { throwAsCallError } from './peer-errors';

export interface PositionQuery {
  /** How recent the member's state must be. */
  readonly consistency?: Consistency | undefined;
  /** If set, the member long-polls until it has the record at this offset. */
  readonly offset?: number | undefined;
}

export interface MemberPosition {
  /** Id of the leader according to the member; empty if it knows of none. */
  readonly leader: string;
  readonly appliedIndex: number;
  /** Offset of the first record that the member still has. */
  readonly firstOffset: number;
  /** The offset after the last applied record. */
  readonly nextOffset: number;
  /** Ids of the members in the last committed configuration. */
  readonly members: readonly string[];
  /** Names of these members. */
  readonly names: readonly string[];
}

interface QueriedGroup {
  readonly barrier: Pick<ReadBarrier, 'wait'>;
  readonly replica: Pick<Replica, 'leaderId' | 'appliedIndex' | 'configurationAt'>;
  readonly machine: Pick<LedgerMachine, 'nextOffset'>;
  readonly records: Pick<RecordReader, 'firstOffset'>;
  readonly appliedSignal: Pick<ChangeSignal, 'next'>;
}

/** Waits as the query requires, and returns the position of the local replica. Rejects with NodeError. */
export async function localPosition(
  group: QueriedGroup,
  { consistency, offset = -1 }: PositionQuery,
  deadlineMs: number,
): Promise<MemberPosition> {
  const until = performance.now() + deadlineMs;
  if (consistency) await group.barrier.wait(consistency, deadlineMs);
  const { machine, replica, records, appliedSignal } = group;
  while (machine.nextOffset <= offset && performance.now() < until) await appliedSignal.next(until - performance.now());
  const { servers } = replica.configurationAt(replica.appliedIndex);
  return {
    members: servers.map(({ id }) => id),
    names: servers.map(({ name }) => name),
    leader: replica.leaderId,
    appliedIndex: replica.appliedIndex,
    firstOffset: records.firstOffset,
    nextOffset: machine.nextOffset,
  };
}

/** Fraction of the caller's deadline that is reserved for delivering the response. */
const RESPONSE_TIME_FRACTION = 0.1;

/** Serves PEER_CALLS.position. */
export async function servePosition(group: QueriedGroup, body: Buffer, deadlineMs: number): Promise<Buffer> {
  const query = decodePositionQuery(body);
  try {
    return encodeJson(await localPosition(group, query, deadlineMs * (1 - RESPONSE_TIME_FRACTION)));
  } catch (error) {
    throwAsCallError(error);
  }
}

export function encodePositionQuery(query: PositionQuery): Buffer {
  return encodeJson(query);
}

function decodePositionQuery(body: Buffer): PositionQuery {
  const query = decodeJson(body);
  return {
    ...(query['offset'] !== undefined && { offset: numberField(query, 'offset') }),
    ...(query['consistency'] !== undefined && { consistency: parseConsistency(query['consistency']) }),
  };
}

function parseConsistency(value: unknown): Consistency {
  const fields = (value ?? {}) as Readonly<Record<string, unknown>>;
  switch (fields['level']) {
    case 'LINEARIZABLE':
      return { level: 'LINEARIZABLE' };
    case 'AT_LEAST':
      return { level: 'AT_LEAST', token: textField(fields, 'token') };
    case 'STALE':
      return { level: 'STALE', maxStalenessMs: numberField(fields, 'maxStalenessMs') };
    default:
      throw new PeerBodyError(`A peer asked for an unknown consistency: ${JSON.stringify(value)}.`);
  }
}

export function decodePosition(body: Buffer): MemberPosition {
  const position = decodeJson(body);
  return {
    leader: textField(position, 'leader'),
    appliedIndex: numberField(position, 'appliedIndex'),
    firstOffset: numberField(position, 'firstOffset'),
    nextOffset: numberField(position, 'nextOffset'),
    members: stringListField(position, 'members'),
    names: stringListField(position, 'names'),
  };
}

function stringListField(object: Readonly<Record<string, unknown>>, name: string): string[] {
  const value = object[name];
  if (Array.isArray(value) && value.every((text): text is string => typeof text === 'string')) return value;
  throw new PeerBodyError(`A peer sent a JSON body whose "${name}" is not a list of strings.`);
}
