/** The encoding of PEER_CALLS.replica, which carries one of the ReplicaCalls. */
import { isReason } from '../../errors/catalogue';
import { NodeError } from '../../errors/node-error';
import { FIRST_STREAM_GROUP } from '../../ledger/metadata/catalog-table';
import { type LedgerReader } from '../../ledger/reader';
import { CallError } from '../../raft/transport';
import { type CallName } from '../queries/call-replica';
import { callDirectly, isCallName, type ReplicaCalls } from '../queries/replica-calls';
import { decodeValue, encodeValue } from '../queries/value-codec';
import { type Deadline } from '../../platform/deadline';
import { type Replica } from '../../raft/replica/replica';
import { type LedgerMachine } from '../ledger-machine';
import { PeerBodyError } from './peer-calls';
import { throwAsCallError } from './peer-errors';

export interface ReplicaRequest {
  readonly name: CallName;
  readonly args: readonly unknown[];
  /**
   * The replica first applies its log up to this index, so that the calling node never sees a state that is older than
   * one it has already seen.
   */
  readonly minIndex: number;
}

/** The parts of a partition's setup that a write checks before it uses the partition. Neither value ever decreases. */
export interface SetupProgress {
  readonly rulesVersion: number;
  readonly hasLedgers: boolean;
}

export interface ReplicaResponse {
  readonly value: unknown;
  readonly appliedIndex: number;
  readonly nextOffset: number;
  readonly leader: string;
  readonly setup: SetupProgress;
}

interface ReplicaCallTarget {
  readonly calls: ReplicaCalls;
  readonly replica: Pick<Replica, 'appliedIndex' | 'leaderId' | 'waitApplied'>;
  readonly machine: Pick<LedgerMachine, 'nextOffset' | 'reader'>;
}

const RETRY_AFTER_MS = 200;

export function setupProgressOf(reader: LedgerReader): SetupProgress {
  return { rulesVersion: reader.rulesVersion(), hasLedgers: reader.ledgerByNumber(1) !== undefined };
}

export async function serveReplicaCall(
  { calls, replica, machine }: ReplicaCallTarget,
  body: Buffer,
  deadline: Pick<Deadline, 'remainingMs'>,
): Promise<Buffer> {
  const { name, args, minIndex } = decodeValue(body) as ReplicaRequest;
  if (!isCallName(name)) throw new PeerBodyError(`A peer made the unknown call ${JSON.stringify(name)}.`);
  try {
    if (replica.appliedIndex < minIndex) await replica.waitApplied(minIndex, deadline.remainingMs());
    const value: unknown = await callDirectly(calls)(name, args as never, deadline.remainingMs());
    const { appliedIndex, leaderId: leader } = replica;
    return encodeValue({
      value,
      appliedIndex,
      leader,
      nextOffset: machine.nextOffset,
      setup: setupProgressOf(machine.reader),
    } satisfies ReplicaResponse);
  } catch (error) {
    throwAsCallError(error);
  }
}

/**
 * Converts the error of a replica call. If the replica refused the call, for example a request for a proof, the refusal
 * is passed on. Any other failure becomes NOT_READY, because another replica may succeed.
 */
export function replicaCallError(error: unknown, partition: number): NodeError {
  if (!(error instanceof CallError) && !(error instanceof PeerBodyError)) throw error;
  if (error instanceof CallError && error.remote && error.code !== 'UNAVAILABLE' && isReason(error.reason))
    return new NodeError(error.reason, error.message, { cause: error });
  const what = partition < FIRST_STREAM_GROUP ? `partition ${partition} of the ledger` : `group ${partition}`;
  const message = `A node with ${what} did not answer: ${error.message}`;
  return new NodeError('NOT_READY', message, { retryAfterMs: RETRY_AFTER_MS, cause: error });
}
