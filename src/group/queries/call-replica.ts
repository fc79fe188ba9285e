/** The calls that a node can make to a replica of a ledger partition, either through PEER_CALLS.replica or directly. */
import { type SpilledRow } from '../../ledger/tables/spill-store';
import { type FetchResult } from '../../log/fetched-batches';
import { type Continuation } from '../../proof/consistency-proof';
import { type SignedHead } from '../../proof/signed-head';
import { type ProofKind, type TransferProof } from '../../proof/transfer-proof';
import { type Script, type ScriptAnswers, type StateVersion } from './state-queries';

export interface LogEnd {
  readonly lastIndex: number;
  readonly nextOffset: number;
}

/** The calls that a replica serves. A parameter named `number` identifies a session that an earlier call began. */
export interface ReplicaInterface {
  ask(script: Script): ScriptAnswers;

  /**
   * Starts a recording: the replica answers the script's queries now and after every batch, so that the caller can
   * later choose one of those states.
   */
  record(script: Script): number;
  /** Resolves to the recorded states, which include everything that was committed before the call. */
  stopRecording(number: number, timeoutMs: number): Promise<readonly StateVersion[]>;
  /** Returns the answers for one of the recorded states, and discards the recording. */
  recorded(number: number, version: number): ScriptAnswers;
  dropRecording(number: number): void;

  head(): SignedHead;
  checkpoint(): string;
  prove(id: string, offset: number, kind: ProofKind): Promise<TransferProof>;
  continuation(from: number, to: number): Promise<Continuation>;

  /** Returns batches for the projection of another node. */
  batches(fromIndex: number, maxBytes: number): Promise<FetchResult>;

  /** Captures the state for a large dry run; see DryRunSource. */
  beginCopy(): { number: number; hashSeed: number; archived: number; chain: Uint8Array };
  /** Returns the next piece of a copied state, or undefined after the last piece. */
  copyPiece(number: number): Uint8Array | undefined;
  archivedRows(number: number, ids: Uint32Array): Promise<readonly SpilledRow[]>;
  archivedRow(number: number, row: number): Uint32Array;
  archivedExtras(number: number, row: number): Uint8Array;
  endCopy(number: number): void;

  /** Prepares a backup, and resolves to its session number. See PreparedBackup. */
  prepareBackup(): Promise<number>;
  /** Keeps the backup from timing out while the caller reads the backups of other partitions. */
  keepBackup(number: number): void;
  backupEnd(number: number, timeoutMs: number): Promise<LogEnd>;
  /** Resolves to the first few entries of the range that `from` and `to` specify. */
  backupEntries(number: number, from: number, to: number): Promise<readonly Buffer[]>;
  /**
   * Resolves to the next piece of the backup, or to undefined after the last piece. `end` is the log position at which
   * the backup ends.
   */
  backupPiece(number: number, end: LogEnd): Promise<Buffer | undefined>;
  backupBytes(): number;
  endBackup(number: number): void;
}

export type CallName = keyof ReplicaInterface;

/** Calls one particular replica. Rejects with a NodeError. */
export type CallReplica = <Name extends CallName>(
  name: Name,
  args: Parameters<ReplicaInterface[Name]>,
  timeoutMs: number,
) => Promise<Awaited<ReturnType<ReplicaInterface[Name]>>>;
