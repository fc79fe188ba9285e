import { BatchKind, sealBatch, NO_HASH, readHeader, payloadOf } from '../../src/log/batch';
import { encodeRows, encodeValues, RecordType, withSubject } from '../../src/log/chunk';
import { type Command, decodeCommand, encodeCommand } from '../../src/ledger/codecs/command-codec';
import { decodeRulesVersion, encodeRulesVersion, RULES_VERSIONS } from '../../src/ledger/rules-versions';
import { LedgerState } from '../../src/ledger/state';
import { type FetchResult, type FetchedBatch, type FetchSource } from '../../src/log/fetched-batches';
import { recordAt } from '../support/record-bytes';

const START = 1_700_000_000_000_000;

/**
 * A log of sealed batches with outcomes from the real state machine. It stands in for a node as the projection's
 * source.
 */
export class History implements FetchSource {
  readonly batches: FetchedBatch[] = [];
  readonly state = new LedgerState();
  /** The source only serves batches up to this index. Later ones count as uncommitted. */
  commitIndex = 0;
  /** Time that a fetch waits when there are no more batches. */
  pollTimeoutMs = 50;
  private hash = NO_HASH;
  private time = START;
  /** Number of restores, each of which begins a term. */
  private restores = 0;
  private readonly waiting = new Set<() => void>();

  constructor(readonly group = 0) {}

  get lastIndex(): number {
    return this.batches.length;
  }

  /** Seals, applies and commits a batch. `count` is the record count in its header. */
  append(kind: number, payload: Buffer[], count = 0, time = this.time + 1_000_003): void {
    const baseOffset = this.state.nextOffset;
    this.time = time;
    const index = this.lastIndex + 1;
    const batch = sealBatch(
      {
        kind,
        index,
        term: 1 + this.restores + Math.floor(index / 10),
        baseOffset,
        count,
        time: this.time,
        commitIndex: index - 1,
        group: this.group,
        previousHash: this.hash,
      },
      payload,
    );
    const header = readHeader(batch);
    this.hash = Buffer.from(header.hash);
    this.batches.push({ batch, outcomes: applyTo(this.state, batch) });
    this.commit(index);
  }

  /** Appends the entry with which a restore begins a new cluster, later than the last entry of `old`. */
  appendRestore(old: History): void {
    this.time = Math.max(this.time, old.time);
    this.restores += 1;
    this.append(BatchKind.Configuration, [Buffer.from('{"voters":["restored"]}')]);
  }

  appendRows(rows: Buffer): void {
    this.append(BatchKind.Records, [encodeRows(rows)], rows.length / 64);
  }

  appendCommands(...commands: (Parameters<typeof encodeCommand>[0] | Buffer)[]): void {
    const records = commands.map((command) => (Buffer.isBuffer(command) ? command : encodeCommand(command)));
    this.append(BatchKind.Records, [encodeValues(RecordType.Ledger, records)], records.length);
  }

  /** Switches the rules, by default to the newest version. */
  switchRules(version: number = RULES_VERSIONS.length): void {
    this.append(BatchKind.Version, [encodeRulesVersion(version)]);
  }

  /** Appends one batch with a chunk for each subject. An empty subject means an unauthenticated write. */
  appendSigned(...written: readonly (readonly [string, readonly Command[]])[]): void {
    const chunks = written.map(([subject, commands]) => {
      const chunk = encodeValues(RecordType.Ledger, commands.map(encodeCommand));
      return subject === '' ? chunk : withSubject(chunk, subject);
    });
    const count = written.reduce((sum, [, commands]) => sum + commands.length, 0);
    this.append(BatchKind.Records, chunks, count);
  }

  commit(index: number): void {
    this.commitIndex = index;
    for (const wake of this.waiting) wake();
  }

  async fetch(fromIndex: number, maxBytes: number): Promise<FetchResult> {
    if (fromIndex > this.commitIndex) await this.more();
    const batches: FetchedBatch[] = [];
    let bytes = 0;
    for (let i = fromIndex; i <= this.commitIndex && (batches.length === 0 || bytes < maxBytes); i++) {
      const next = this.batches[i - 1] as FetchedBatch;
      batches.push(next);
      bytes += next.batch.length;
    }
    return { batches, commitIndex: this.commitIndex, nextOffset: this.state.nextOffset };
  }

  /** Returns the state after the batch at `index`, computed by a separate replay. */
  stateAt(index: number): LedgerState {
    const state = new LedgerState();
    for (const { batch } of this.batches.slice(0, index)) applyTo(state, batch);
    return state;
  }

  /** Returns a record's command kind. Packed and undecodable records count as transfers. */
  static kindOf(payload: Buffer, ordinal: number): Command['kind'] {
    const record = recordAt(payload, ordinal);
    return (record?.width === 0 ? decodeCommand(record.value)?.kind : undefined) ?? 'transfer';
  }

  private more(): Promise<void> {
    return new Promise((resolve) => {
      const done = () => {
        clearTimeout(timer);
        this.waiting.delete(done);
        resolve();
      };
      const timer = setTimeout(done, this.pollTimeoutMs);
      this.waiting.add(done);
    });
  }
}

export function applyTo(state: LedgerState, batch: Buffer): Buffer {
  const { kind, time, baseOffset, count } = readHeader(batch);
  if (kind === BatchKind.Records) {
    return state.apply({ kind: 'records', time, baseOffset, count }, payloadOf(batch));
  }
  if (kind === BatchKind.System) state.apply({ kind: 'system', time, baseOffset }, payloadOf(batch));
  if (kind === BatchKind.Version) state.switchRules(decodeRulesVersion(payloadOf(batch)));
  return Buffer.alloc(0);
}
