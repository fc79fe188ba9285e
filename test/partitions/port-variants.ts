/** In-memory groups that add one property of real groups each. */
import { setImmediate } from 'node:timers/promises';
import { type Committed, type SubmitRequest } from '../../src/group/node-port';
import { type LedgerReader } from '../../src/ledger/reader';
import { BatchKind } from '../../src/log/batch';
import { OUTCOME_ROW_BYTES } from '../../src/log/outcome-size';
import { type MachineWithRuns, newestRules } from '../row-store/machine-with-runs';
import { BatchChain } from '../support/batch-chain';
import { SingleNodePort } from '../support/single-node-port';
import { type Deadline } from '../../src/platform/deadline';

/** Commits the chunks of one turn of the event loop as one entry, as a busy leader does. */
export class BatchingPort extends SingleNodePort {
  private entry: { readonly requests: SubmitRequest[]; readonly committed: Promise<Committed> } | undefined;

  override async submit(request: SubmitRequest, deadline: Deadline): Promise<Committed> {
    if (request.kind !== 'records') return super.submit(request, deadline);
    this.entry ??= { requests: [], committed: this.commitLater(deadline) };
    const first = this.entry.requests.reduce((sum, { count }) => sum + count, 0);
    this.entry.requests.push(request);
    const committed = await this.entry.committed;
    const outcomes = committed.outcomes.subarray(
      first * OUTCOME_ROW_BYTES,
      (first + request.count) * OUTCOME_ROW_BYTES,
    );
    return { ...committed, baseOffset: committed.baseOffset + first, outcomes };
  }

  private async commitLater(deadline: Deadline): Promise<Committed> {
    await setImmediate();
    const { requests } = this.entry!;
    this.entry = undefined;
    const [chunk, count] = [
      Buffer.concat(requests.map((one) => one.chunk)),
      requests.reduce((sum, one) => sum + one.count, 0),
    ];
    return super.submit({ type: 1, kind: 'records', chunk, count, subject: '' }, deadline);
  }
}

/** Serves reads from a second state machine, which moves its rows to disk as early as it can and must decide alike. */
export class EvictingPort extends SingleNodePort {
  private readonly chain = new BatchChain();
  private lastWrite: Promise<unknown>;

  constructor(readonly runs: MachineWithRuns) {
    super();
    this.lastWrite = runs.apply(newestRules(this.chain));
  }

  override get reader(): LedgerReader {
    return this.runs.machine.reader;
  }

  override runDryRun<T>(work: (apply: (chunk: Buffer) => Buffer) => T): T {
    return this.runs.machine.runDryRun(this.chain.end.time + 1_000, work);
  }

  override submit(request: SubmitRequest, deadline: Deadline): Promise<Committed> {
    const written = this.lastWrite.then(() => this.write(request, deadline));
    this.lastWrite = written;
    return written;
  }

  private async write(request: SubmitRequest, deadline: Deadline): Promise<Committed> {
    const { chunk: payload, count } = request;
    const header = request.kind === 'system' ? { kind: BatchKind.System } : { count };
    await this.runs.ids.idle();
    await this.runs.apply(this.chain.next({ ...header, payload, time: this['time'] + 1_000 }));
    return super.submit(request, deadline);
  }
}
