/** An import compares its file with the ledger before it sends, so it cannot see what another one is about to send. */
import { randomUUID } from 'node:crypto';
import { interruptedError } from '../../../books/import-files/file-passes';
import { type CallOptions, type LedgerClient, LedgerError } from '../../../client';
import { mayHaveBeenApplied } from '../../../client/errors';
import { sleep } from '../../../platform/waiting';
import { type Session } from '../session';
import { CommandRefusedError } from '../terminal';
import { type TurnScope } from './checked-file';

const MAX_ACCOUNTS = 1_000;
const RETRY_MS = 250;
const RENEWAL_MS = 2_000;

/** Thrown before a write if another import or a reconciliation may have changed the accounts since the comparison. */
export class TurnLost extends CommandRefusedError {
  constructor() {
    super('interrupted', 'the import lost its turn, so another one may have changed its accounts; run it again');
  }
}

/** Runs `work` while no other import or reconciliation has the accounts. It must await `confirm` before each write. */
export async function inTurn(
  session: Session,
  client: LedgerClient,
  scope: TurnScope,
  work: (confirm: () => Promise<void>) => Promise<void>,
): Promise<void> {
  const turn = new Turn(client, scope);
  await session.waiting('waiting for its turn', () => turn.take(session));
  const done = new AbortController();
  const renewals = turn.keepUntil(done.signal);
  let isWriteUnderWay = false;
  try {
    await work(() => turn.confirm());
  } catch (error) {
    isWriteUnderWay = error instanceof LedgerError && mayHaveBeenApplied(error);
    throw error;
  } finally {
    done.abort();
    await renewals;
    // Such a write may still be applied, so the next import has to wait until the lease expires.
    if (!isWriteUnderWay) await turn.end();
  }
}

/** Returns the time since this call. Only the wall clock counts a laptop's sleep, and only the other cannot be set back. */
function stopwatch(): () => number {
  const [wall, monotonic] = [Date.now(), performance.now()];
  return () => Math.max(Date.now() - wall, performance.now() - monotonic);
}

class Turn {
  private readonly request: TurnScope & { readonly id: string };
  /** The time since the last request that the cluster has granted. */
  private age = stopwatch();
  private isLost = false;

  constructor(
    private readonly client: LedgerClient,
    { accounts, isJournal }: TurnScope,
  ) {
    const listed = accounts.slice(0, MAX_ACCOUNTS);
    this.request = { id: randomUUID(), accounts: listed, isJournal: isJournal || listed.length < accounts.length };
  }

  async take({ terminal: { signal }, output, progress }: Session): Promise<void> {
    const waited = stopwatch();
    for (let isExplained = false; ; await sleep(RETRY_MS, signal)) {
      if (signal.aborted) throw interruptedError();
      this.age = stopwatch();
      const { granted, lease_ms: leaseMs } = await this.client.accounting
        .importTurn('take', this.request)
        .catch(explainOldNode);
      if (granted) return;
      // A shorter wait also follows an election.
      if (isExplained || waited() < leaseMs) continue;
      isExplained = true;
      progress.clear();
      output.printError('waiting until another import or reconciliation of these accounts has finished');
    }
  }

  /** Goes on after the turn was lost, so that others still wait for a write that is in flight. */
  async keepUntil(signal: AbortSignal): Promise<void> {
    for (await sleep(RENEWAL_MS, signal); !signal.aborted; await sleep(RENEWAL_MS, signal))
      await this.renew({ timeoutMs: 2 * RENEWAL_MS }).catch(ignoreFailedCall);
  }

  async confirm(): Promise<void> {
    if (this.age() > 2 * RENEWAL_MS) await this.renew();
    if (this.isLost) throw new TurnLost();
  }

  end(): Promise<unknown> {
    const request = { ...this.request, accounts: [] };
    return this.client.accounting.importTurn('end', request, { timeoutMs: RENEWAL_MS }).catch(ignoreFailedCall);
  }

  private async renew(options?: CallOptions): Promise<void> {
    const age = stopwatch();
    const answer = await this.client.accounting.importTurn('keep', this.request, options);
    // A new leader does not know the turn, but gives it to nobody else while the lease lasts.
    this.isLost ||= !answer.granted || (!answer.uninterrupted && this.age() >= answer.lease_ms);
    this.age = age;
  }
}

function explainOldNode(error: unknown): never {
  if (!(error instanceof LedgerError) || error.code !== 'UNIMPLEMENTED') throw error;
  const message =
    'The node is too old to keep imports apart, so nothing was sent. Upgrade it, or use its own `ledger`.';
  throw new LedgerError(error.code, error.reason, message, { cause: error });
}

/** The lease then expires. If the import still has rows to send, `confirm` asks again and reports the failure. */
function ignoreFailedCall(error: unknown): void {
  if (!(error instanceof LedgerError)) throw error;
}
