import { isRowDamage, NodeError } from '../../errors/node-error';
import { type SpilledRow } from '../../ledger/tables/spill-store';
import { type FetchResult } from '../../log/fetched-batches';
import { type Continuation } from '../../proof/consistency-proof';
import { type SignedHead } from '../../proof/signed-head';
import { type ProofKind, type TransferProof } from '../../proof/transfer-proof';
import { type Replica } from '../../raft/replica/replica';
import { type DryRunSource, piecesOf } from '../dry-run/dry-run-source';
import { type GroupEnvironment } from '../group-environment';
import { type TransferProofs } from '../integrity/transfer-proofs';
import { type LedgerMachine } from '../ledger-machine';
import { type ProjectionFeed } from '../projection-feed';
import { type ReadBarrier } from '../read-barrier';
import { type GroupBackup, type PreparedBackup } from '../storage/group-backup';
import { type CallName, type CallReplica, type LogEnd, type ReplicaInterface } from './call-replica';
import { Sessions } from './sessions';
import { runScript, type Script, type ScriptAnswers, type StateVersion } from './state-queries';

interface ReplicaCallTarget {
  readonly machine: LedgerMachine;
  readonly replica: Pick<Replica, 'appliedIndex' | 'logMicros'>;
  readonly barrier: Pick<ReadBarrier, 'wait'>;
  readonly projectionFeed: Pick<ProjectionFeed, 'fetch'>;
  readonly proofs: TransferProofs | undefined;
  readonly backup: Pick<GroupBackup, 'prepare' | 'logBytes'>;
}

/** The answers to one script (a list of queries) in every state since the recording began. */
interface Recording {
  readonly script: Script;
  readonly versions: ScriptAnswers[];
  isStopped: boolean;
}

interface StateCopy {
  readonly source: DryRunSource;
  readonly pieces: Iterator<Uint8Array, void>;
}

interface OutgoingBackup {
  readonly prepared: PreparedBackup;
  pieces?: AsyncIterator<Buffer, void>;
}

const MAX_RECORDINGS = 256;
const RECORDING_IDLE_MS = 5_000;
/**
 * Maximum size of a recording, measured as the number of queries times the number of states. The limit bounds work and
 * memory.
 */
const MAX_RECORDED_ANSWERS = 500_000;
const MAX_RECORDED_VERSIONS = 2_000;
const MAX_COPIES = 4;
/** The idle timeout of a state copy for a dry run. The timeout is longer than the maximum duration of a dry run. */
const COPY_IDLE_MS = 11 * 60_000;
const BACKUP_IDLE_MS = 60_000;
const BACKUP_PIECE_BYTES = 1 << 20;
/**
 * Maximum batch bytes per response. The limit leaves space in the frame for outcomes, which can be larger than their
 * batch.
 */
const MAX_FETCHED_BYTES = 4 << 20;

/**
 * Serves the calls that other nodes make to this replica. The private members use `#`, so that a peer cannot call them
 * by name.
 */
export class ReplicaCalls implements ReplicaInterface {
  readonly #options: ReplicaCallTarget;
  readonly #backups: Sessions<OutgoingBackup>;
  readonly #recordings: Sessions<Recording>;
  readonly #copies: Sessions<StateCopy>;

  constructor(options: ReplicaCallTarget, { after, clock }: GroupEnvironment) {
    const sessionOptions = { after, firstNumber: (): number => clock.wallMicros() };
    this.#options = options;
    this.#recordings = new Sessions({
      name: 'reads across partitions',
      limit: MAX_RECORDINGS,
      idleMs: RECORDING_IDLE_MS,
      ...sessionOptions,
    });
    this.#backups = new Sessions({
      name: 'backups',
      limit: 1,
      idleMs: BACKUP_IDLE_MS,
      // A failure to close is ignored, because the file was only read.
      onEnd: ({ prepared }) => void Promise.allSettled([prepared.close()]),
      ...sessionOptions,
    });
    this.#copies = new Sessions({
      name: 'large dry runs',
      limit: MAX_COPIES,
      idleMs: COPY_IDLE_MS,
      onEnd: ({ source }) => source.close(),
      ...sessionOptions,
    });
  }

  ask(script: Script): ScriptAnswers {
    const { machine, replica } = this.#options;
    const time = script.steps.length === 0 ? 0 : replica.logMicros();
    return runScript(machine, script, { appliedIndex: replica.appliedIndex, time });
  }

  record(script: Script): number {
    return this.#recordings.begin(() => ({ script, versions: [this.ask(script)], isStopped: false }));
  }

  async stopRecording(number: number, timeoutMs: number): Promise<readonly StateVersion[]> {
    await this.#options.barrier.wait({ level: 'LINEARIZABLE' }, timeoutMs);
    const recording = this.#recordings.use(number);
    recording.isStopped = true;
    return recording.versions.map(({ appliedIndex, nextOffset, dependencies }) => ({
      appliedIndex,
      nextOffset,
      dependencies,
    }));
  }

  recorded(number: number, version: number): ScriptAnswers {
    const answers = this.#recordings.use(number).versions[version];
    if (!answers) throw new Error(`The recording has no version ${version}.`);
    this.#recordings.end(number);
    return answers;
  }

  dropRecording(number: number): void {
    this.#recordings.end(number);
  }

  head(): SignedHead {
    return this.#proofs().head();
  }

  checkpoint(): string {
    return this.#proofs().checkpoint();
  }

  prove(id: string, offset: number, kind: ProofKind): Promise<TransferProof> {
    return this.#proofs().prove(id, offset, kind);
  }

  continuation(from: number, to: number): Promise<Continuation> {
    return this.#proofs().continuation(from, to);
  }

  async batches(fromIndex: number, maxBytes: number): Promise<FetchResult> {
    const fetched = await this.#options.projectionFeed.fetch(fromIndex, maxBytes);
    let bytes = 0;
    const batches = fetched.batches.filter(
      ({ batch, outcomes }, i) => (bytes += batch.length + outcomes.length) <= MAX_FETCHED_BYTES || i === 0,
    );
    return { ...fetched, batches };
  }

  beginCopy(): ReturnType<ReplicaInterface['beginCopy']> {
    const number = this.#copies.begin(() => {
      const source = this.#options.machine.dryRunSource();
      return { source, pieces: piecesOf(source.frames) };
    });
    const { hashSeed, spilled, chain } = this.#copies.use(number).source;
    // Nodes of older releases read this answer too, so its fields keep their names.
    return { number, hashSeed, archived: spilled, chain };
  }

  copyPiece(number: number): Uint8Array | undefined {
    return this.#copies.use(number).pieces.next().value ?? undefined;
  }

  archivedRows(number: number, ids: Uint32Array): Promise<readonly SpilledRow[]> {
    return this.#copies.use(number).source.lookUp(ids);
  }

  archivedRow(number: number, row: number): Uint32Array {
    return this.#copies.use(number).source.readRow(row);
  }

  archivedExtras(number: number, row: number): Uint8Array {
    return this.#copies.use(number).source.readExtras(row);
  }

  endCopy(number: number): void {
    this.#copies.end(number);
  }

  async prepareBackup(): Promise<number> {
    const prepared = await this.#options.backup.prepare();
    return this.#backups.begin(() => ({ prepared }));
  }

  keepBackup(number: number): void {
    this.#backups.use(number);
  }

  backupEnd(number: number, timeoutMs: number): Promise<LogEnd> {
    return this.#backups.use(number).prepared.end(timeoutMs);
  }

  async backupEntries(number: number, from: number, to: number): Promise<readonly Buffer[]> {
    for await (const batches of this.#backups.use(number).prepared.entries(from, to)) return batches;
    return [];
  }

  async backupPiece(number: number, end: LogEnd): Promise<Buffer | undefined> {
    const backup = this.#backups.use(number);
    backup.pieces ??= inSmallPieces(backup.prepared.run(end).bytes);
    return (await backup.pieces.next()).value ?? undefined;
  }

  backupBytes(): number {
    return this.#options.backup.logBytes;
  }

  endBackup(number: number): void {
    this.#backups.end(number);
  }

  /**
   * Adds the new state to the active recordings. Must be called after each applied entry, before the next entry is
   * applied.
   */
  onApplied(): void {
    if (this.#recordings.size === 0) return;
    for (const [number, { script, versions, isStopped }] of this.#recordings.values()) {
      if (isStopped) continue;
      const answers = versions.length * (versions[0]?.answers.size ?? 0);
      const isTooLong = versions.length >= MAX_RECORDED_VERSIONS || answers > MAX_RECORDED_ANSWERS;
      // Installing a snapshot skips states, and the caller may need one of those states.
      const hasGap = versions.at(-1)?.appliedIndex !== this.#options.replica.appliedIndex - 1;
      if (isTooLong || hasGap) this.#recordings.end(number);
      else {
        try {
          versions.push(this.ask(script));
        } catch (error) {
          // A query must not make the applier fail. Its caller starts again when it finds the recording gone.
          if (!isRowDamage(error)) throw error;
          this.#recordings.end(number);
        }
      }
    }
  }

  /** Ends all sessions. Must be called when the replica stops. */
  endSessions(): void {
    this.#recordings.endAll();
    this.#copies.endAll();
    this.#backups.endAll();
  }

  #proofs(): TransferProofs {
    if (this.#options.proofs) return this.#options.proofs;
    throw new NodeError('NO_NODE_KEY', 'This node has no key to sign with.');
  }
}

/** Merges and splits the parts of a backup into pieces of BACKUP_PIECE_BYTES. The last piece may be smaller. */
async function* inSmallPieces(parts: AsyncIterable<Buffer>): AsyncGenerator<Buffer, void> {
  let bufferedParts: Buffer[] = [];
  let bytes = 0;
  for await (const part of parts) {
    bufferedParts.push(part);
    bytes += part.length;
    if (bytes < BACKUP_PIECE_BYTES) continue;
    let rest = Buffer.concat(bufferedParts);
    for (; rest.length >= BACKUP_PIECE_BYTES; rest = rest.subarray(BACKUP_PIECE_BYTES))
      yield rest.subarray(0, BACKUP_PIECE_BYTES);
    [bufferedParts, bytes] = [[rest], rest.length];
  }
  if (bytes > 0) yield Buffer.concat(bufferedParts);
}

export function isCallName(name: unknown): name is CallName {
  const isInternal = name === 'constructor' || name === 'onApplied' || name === 'endSessions';
  return typeof name === 'string' && !isInternal && Object.hasOwn(ReplicaCalls.prototype, name);
}

/** Calls a replica on this node. */
export function callDirectly(calls: ReplicaCalls): CallReplica {
  const call = async (name: CallName, args: readonly unknown[]): Promise<unknown> =>
    (calls[name] as (...args: readonly unknown[]) => unknown).apply(calls, [...args]);
  return call as CallReplica;
}
