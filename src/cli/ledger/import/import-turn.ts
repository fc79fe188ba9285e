/** An import compares its file with the ledger before it sends, so it cannot see what another one is about to send. */
import { randomUUID } from 'node:crypto';
import { interruptedError } from '../../../books/import-files/import-input';
import { type CallOptions, type LedgerClient, LedgerError } from '../../../client';
import { sleep } from '../../../platform/waiting';
import { type Session } from '../session';
import { CommandRefusedError } from '../terminal';
import { type TurnScope } from './checked-file';

const ACCOUNTS_PER_CALL = 1_000;
const RETRY_MS = 250;
const RENEWAL_MS = 2_000;

type TurnStep = Parameters<LedgerClient<'return'>['accounting']['importTurn']>[0];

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
  work: (client: LedgerClient<'return'>) => Promise<void>,
): Promise<void> {
  return session.connected(async (client) => {
    const turn = new Turn(client, randomUUID(), scope);
    const done = new AbortController();
    let renewals: Promise<void> | undefined;
    try {
      const key = await session.waiting('waiting for its turn', () => turn.take(session));
      renewals = turn.keepUntil(done.signal);
      await session.connected(work, { isBulk: true, importTurn: key });
    } catch (error) {
      if (!(error instanceof LedgerError)) throw error;
      throw turn.isLost || showsLostTurn(error) ? new TurnLost() : error;
    } finally {
      done.abort();
      await renewals;
      await turn.end();
    }
  });
}

/** After an attempt with an unknown outcome, the refusal is only the cause of the error. */
function showsLostTurn(error: unknown): boolean {
  return error instanceof LedgerError && (error.reason === 'IMPORT_TURN_LOST' || showsLostTurn(error.cause));
}

class Turn {
  isLost = false;
  private leaseMs = 0;

  constructor(
    private readonly client: LedgerClient<'return'>,
    private readonly id: string,
    private readonly scope: TurnScope,
  ) {}

  /** Resolves to the key that the writes must name. */
  async take({ terminal: { signal }, output, progress }: Session): Promise<string> {
    const startedAt = performance.now();
    for (let isExplained = false; ; await sleep(RETRY_MS, signal)) {
      if (signal.aborted) throw interruptedError();
      const key = await this.claim();
      if (key !== '') return key;
      // A shorter wait also follows an import that was killed.
      if (isExplained || performance.now() - startedAt < this.leaseMs) continue;
      isExplained = true;
      progress.clear();
      output.printError('waiting until another import or reconciliation of these accounts has finished');
    }
  }

  async keepUntil(signal: AbortSignal): Promise<void> {
    for (await sleep(RENEWAL_MS, signal); !signal.aborted && !this.isLost; await sleep(RENEWAL_MS, signal))
      this.isLost = (await this.ask('keep', [], { timeoutMs: 2 * RENEWAL_MS }).catch(ignoreFailedCall)) === '';
  }

  end(): Promise<unknown> {
    return this.ask('end', [], { timeoutMs: RENEWAL_MS }).catch(ignoreFailedCall);
  }

  /**
   * Resolves to the key of the whole turn, or to an empty text. The leader drops a turn to which it cannot add, so two
   * imports never wait for one another.
   */
  private async claim(): Promise<string> {
    const { accounts } = this.scope;
    const key = await this.ask('take', accounts?.slice(0, ACCOUNTS_PER_CALL) ?? []);
    if (key === '') return '';
    if (!accounts) return (await this.ask('add-all', [])) === key ? key : '';
    for (let i = ACCOUNTS_PER_CALL; i < accounts.length; i += ACCOUNTS_PER_CALL)
      if ((await this.ask('add', accounts.slice(i, i + ACCOUNTS_PER_CALL))) !== key) return '';
    return key;
  }

  private async ask(step: TurnStep, accounts: readonly string[], options?: CallOptions): Promise<string> {
    const request = { id: this.id, accounts, isJournal: this.scope.isJournal };
    const { key, lease_ms: leaseMs } = await this.client.accounting.importTurn(step, request, options);
    this.leaseMs = leaseMs;
    return key;
  }
}

/** The lease then expires. If the import still has rows to send, their calls renew it or report the failure. */
function ignoreFailedCall(error: unknown): void {
  if (!(error instanceof LedgerError)) throw error;
}
