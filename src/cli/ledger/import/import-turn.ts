/** An import compares its file with the ledger before it sends, so it cannot see what another one is about to send. */
import { randomUUID } from 'node:crypto';
import { interruptedError } from '../../../books/import-files/file-passes';
import { type CallOptions, type LedgerClient, LedgerError } from '../../../client';
import { mayHaveBeenApplied } from '../../../client/errors';
import { sleep } from '../../../platform/waiting';
import { type Session } from '../session';
import { CommandRefusedError } from '../terminal';
import { type TurnScope } from './checked-file';

const ACCOUNTS_PER_CALL = 1_000;
const RETRY_MS = 250;
const RENEWAL_MS = 2_000;

type TurnStep = Parameters<LedgerClient['accounting']['importTurn']>[0];

/** Thrown if another import or a reconciliation may have changed the accounts since the comparison. */
export class TurnLost extends CommandRefusedError {
  constructor() {
    super('interrupted', 'the import lost its turn, so another one may have changed its accounts; run it again');
  }
}

/** Runs `work` while no other import or reconciliation has the accounts. The nodes refuse its writes at any other time. */
export function inTurn(
  session: Session,
  scope: TurnScope,
  work: (client: LedgerClient) => Promise<void>,
): Promise<void> {
  const id = randomUUID();
  const run = async (client: LedgerClient): Promise<void> => {
    const turn = new Turn(client, id, scope);
    const done = new AbortController();
    let renewals: Promise<void> | undefined;
    let isWriteUnderWay = false;
    try {
      await session.waiting('waiting for its turn', () => turn.take(session));
      renewals = turn.keepUntil(done.signal);
      await work(client);
    } catch (error) {
      if (!(error instanceof LedgerError)) throw error;
      isWriteUnderWay = mayHaveBeenApplied(error);
      throw turn.isLost || showsLostTurn(error) ? new TurnLost() : error;
    } finally {
      done.abort();
      await renewals;
      // Such a write may still be applied, so the next import has to wait until the lease expires.
      if (!isWriteUnderWay) await turn.end();
    }
  };
  return session.connected(run, { isBulk: true, importTurn: id });
}

/** After an attempt with an unknown outcome, the refusal is only the cause of the error. */
function showsLostTurn(error: unknown): boolean {
  return error instanceof LedgerError && (error.reason === 'IMPORT_TURN_LOST' || showsLostTurn(error.cause));
}

/** Returns the time since this call. Only the wall clock counts a laptop's sleep, and only the other cannot be set back. */
function stopwatch(): () => number {
  const [wall, monotonic] = [Date.now(), performance.now()];
  return () => Math.max(Date.now() - wall, performance.now() - monotonic);
}

class Turn {
  isLost = false;
  /** Whether the leader has to be told the accounts again, as after an election. */
  private isUnknown = false;
  /** The time since the last request that has given the import the whole turn. */
  private age = stopwatch();
  private leaseMs = 0;

  constructor(
    private readonly client: LedgerClient,
    private readonly id: string,
    private readonly scope: TurnScope,
  ) {}

  async take({ terminal: { signal }, output, progress }: Session): Promise<void> {
    const waited = stopwatch();
    for (let isExplained = false; ; await sleep(RETRY_MS, signal)) {
      if (signal.aborted) throw interruptedError();
      this.age = stopwatch();
      if (await this.claim('take').catch(explainOldNode)) return;
      // A shorter wait also follows an election.
      if (isExplained || waited() < this.leaseMs) continue;
      isExplained = true;
      progress.clear();
      output.printError('waiting until another import or reconciliation of these accounts has finished');
    }
  }

  async keepUntil(signal: AbortSignal): Promise<void> {
    for (await sleep(RENEWAL_MS, signal); !signal.aborted && !this.isLost; await sleep(RENEWAL_MS, signal))
      await this.renew({ timeoutMs: 2 * RENEWAL_MS }).catch(ignoreFailedCall);
  }

  end(): Promise<unknown> {
    return this.ask('end', [], { timeoutMs: RENEWAL_MS }).catch(ignoreFailedCall);
  }

  private async renew(options: CallOptions): Promise<void> {
    const age = stopwatch();
    this.isUnknown ||= !(await this.ask('keep', [], options));
    if (!this.isUnknown) {
      this.age = age;
      return;
    }
    // A new leader does not know the turn, but gives it to nobody else while the lease lasts.
    this.isLost = !(await this.claim('regain', options)) || this.age() >= this.leaseMs;
    if (this.isLost) return;
    [this.isUnknown, this.age] = [false, age];
    await this.ask('keep', [], options);
  }

  /** The leader drops a turn to which it cannot add, so two imports never wait for one another. */
  private async claim(step: 'take' | 'regain', options?: CallOptions): Promise<boolean> {
    const { accounts } = this.scope;
    if (!accounts) return (await this.ask(step, [], options)) && this.ask('add-all', [], options);
    for (let i = 0; i === 0 || i < accounts.length; i += ACCOUNTS_PER_CALL)
      if (!(await this.ask(i === 0 ? step : 'add', accounts.slice(i, i + ACCOUNTS_PER_CALL), options))) return false;
    return true;
  }

  private async ask(step: TurnStep, accounts: readonly string[], options?: CallOptions): Promise<boolean> {
    const request = { id: this.id, accounts, isJournal: this.scope.isJournal };
    const { granted, lease_ms: leaseMs } = await this.client.accounting.importTurn(step, request, options);
    this.leaseMs = leaseMs;
    return granted;
  }
}

function explainOldNode(error: unknown): never {
  if (!(error instanceof LedgerError) || error.code !== 'UNIMPLEMENTED') throw error;
  const message =
    'The node is too old to keep imports apart, so nothing was sent. Upgrade it, or use its own `ledger`.';
  throw new LedgerError(error.code, error.reason, message, { cause: error });
}

/** The lease then expires. If the import still has rows to send, their calls renew it or report the failure. */
function ignoreFailedCall(error: unknown): void {
  if (!(error instanceof LedgerError)) throw error;
}
