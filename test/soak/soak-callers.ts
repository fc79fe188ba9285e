import { LedgerClient, LedgerError, type TransferInput, type TransferOutcome } from '../../src/client';
import type { SeededRandom } from '../support/seeded-random';
import type { Acknowledged } from './acknowledged';
import { cents, Epoch } from './epoch';
import type { Findings } from './findings';

const LEDGER = 'SOAK';
const WALLETS = 7;
const EPOCH_MS = 4_000;
const PAUSE_MS = 25;
/** Timeout of one call. */
const CALL_TIMEOUT_MS = 20_000;
/** If a call still has no response after retrying for this long, the outage is reported as a finding. */
const MAX_OUTAGE_MS = 300_000;
const MAX_AMOUNT = 400;
/** Some transfers begin with this timeout, so that faults make them end as not done or as unknown. */
const HURRIED_TIMEOUT_MS = 300;

const AGAIN: ReadonlySet<string> = new Set(['UNAVAILABLE', 'DEADLINE_EXCEEDED']);

/** Simulated applications that make transfers and read balances through the real client, each one call at a time. */
export class SoakCallers {
  private epoch = new Epoch(0, WALLETS);
  private readonly unsettled = new Set<Epoch>();
  private moments = 0;
  private stopped = false;
  private callers: Promise<void>[] = [];
  private rotation: Promise<void> = Promise.resolve();
  reads = 0;
  checkedOperations = 0;
  undecidedAccounts = 0;
  /** Number of calls that timed out. */
  unanswered = 0;

  private constructor(
    private readonly clients: readonly LedgerClient<'return'>[],
    private readonly acknowledged: Acknowledged,
    private readonly findings: Findings,
    private readonly random: SeededRandom,
  ) {}

  static async start(
    addresses: readonly string[],
    options: { callers: number; acknowledged: Acknowledged; findings: Findings; random: SeededRandom },
  ): Promise<SoakCallers> {
    const { acknowledged, findings, random } = options;
    const clients = await Promise.all(
      [1, 2, 3].map(() => LedgerClient.connect({ addresses, timeoutMs: CALL_TIMEOUT_MS, refusals: 'return' })),
    );
    const callers = new SoakCallers(clients, acknowledged, findings, random);
    await clients[0]!.createLedgers([{ code: LEDGER, scale: 2 }]);
    await callers.open(callers.epoch);
    callers.callers = Array.from({ length: options.callers }, (_, at) => callers.work(clients[at % clients.length]!));
    callers.rotation = callers.rotate();
    return callers;
  }

  /** Resolves when every call in flight has its response and every epoch has been checked. */
  async stop(): Promise<void> {
    this.stopped = true;
    await Promise.all(this.callers);
    await this.rotation;
    this.epoch.close();
    this.unsettled.add(this.epoch);
    await this.checkSettled();
    for (const { number } of this.unsettled) this.findings.add('harness', `epoch ${number} did not settle`);
    await Promise.all(this.clients.map((client) => client.close()));
  }

  private async open(epoch: Epoch): Promise<void> {
    const accounts = [
      { name: epoch.bank, ledger: LEDGER, minBalance: null },
      ...epoch.wallets.map((name) => ({ name, ledger: LEDGER })),
    ];
    const opened = await this.untilAnswered(() => this.clients[0]!.openAccounts(accounts));
    const refused = opened.find(({ result }) => result !== 'ok');
    if (refused) this.findings.add('accounts', `an account of epoch ${epoch.number} was not opened: ${refused.result}`);
  }

  private async rotate(): Promise<void> {
    while (!this.stopped) {
      const until = performance.now() + EPOCH_MS;
      while (!this.stopped && performance.now() < until) await pause(50);
      if (this.stopped) return;
      const next = new Epoch(this.epoch.number + 1, WALLETS);
      await this.open(next);
      this.epoch.close();
      this.unsettled.add(this.epoch);
      this.epoch = next;
      await this.checkSettled();
    }
  }

  private async checkSettled(): Promise<void> {
    for (const epoch of this.unsettled) {
      if (!epoch.isSettled) continue;
      this.unsettled.delete(epoch);
      await this.checkBalances(epoch);
      this.undecidedAccounts += epoch.check(this.findings);
      this.checkedOperations += epoch.operations;
    }
  }

  /** Reads all balances of a finished epoch from one state, and checks them against its transfers. */
  private async checkBalances(epoch: Epoch): Promise<void> {
    const { balances } = await this.untilAnswered(() => this.clients[0]!.balances(epoch.accounts));
    let sum = 0n;
    for (const { account, posted } of balances) {
      sum += cents(posted);
      const expected = epoch.expectedBalance(account);
      if (cents(posted) !== expected) {
        this.findings.add('balance', `${account} has ${posted}; its transfers come to ${expected} cents`);
      }
    }
    if (sum !== 0n) this.findings.add('money', `the balances of epoch ${epoch.number} sum to ${sum} cents`);
  }

  private async work(client: LedgerClient<'return'>): Promise<void> {
    while (!this.stopped) {
      await pause(this.random.below(PAUSE_MS));
      const { epoch } = this;
      epoch.begin();
      try {
        if (this.random.chance(0.6)) await this.transfer(client, epoch);
        else await this.read(client, epoch);
      } catch (error) {
        this.findings.add('a call failed', describe(error));
        await pause(1_000);
      } finally {
        epoch.end();
      }
    }
  }

  private async transfer(client: LedgerClient<'return'>, epoch: Epoch): Promise<void> {
    const { accounts } = epoch;
    const at = this.random.below(accounts.length);
    const debit = accounts[at]!;
    const credit = accounts[(at + 1 + this.random.below(accounts.length - 1)) % accounts.length]!;
    const amount = BigInt(1 + this.random.below(MAX_AMOUNT));
    const id = this.acknowledged.newId();
    const called = this.moment();
    const text = `${amount / 100n}.${String(amount % 100n).padStart(2, '0')}`;
    const outcome = await this.decide(client, { id, debitAccount: debit, creditAccount: credit, amount: text });
    if (!outcome) return this.acknowledged.tell(id, 'not done', -1);
    const { result, offset } = outcome;
    if (result !== 'ok' && result !== 'insufficient_funds') this.findings.add('refused', `${id}: ${result}`);
    this.acknowledged.tell(id, result, offset);
    epoch.transferred({ debit, credit, amount, called, answered: this.moment(), result, offset });
  }

  /**
   * Repeats a transfer only after an unknown ending, because a retry would hide a false "not done".
   * @returns undefined if the transfer was reported as not done
   */
  private async decide(client: LedgerClient<'return'>, input: TransferInput): Promise<TransferOutcome | undefined> {
    try {
      return await client.transfer(input, {
        timeoutMs: this.random.chance(0.3) ? HURRIED_TIMEOUT_MS : CALL_TIMEOUT_MS,
      });
    } catch (error) {
      if (!(error instanceof LedgerError) || !AGAIN.has(error.code)) throw error;
      this.unanswered += 1;
      return error.outcomeUnknown ? this.untilAnswered(() => client.transfer(input)) : undefined;
    }
  }

  private async read(client: LedgerClient<'return'>, epoch: Epoch): Promise<void> {
    const account = epoch.accounts[this.random.below(epoch.accounts.length)]!;
    const called = this.moment();
    const { posted } = await this.untilAnswered(() => client.balance(account));
    epoch.read(account, cents(posted), called, this.moment());
    this.reads += 1;
  }

  /** Retries until there is a response. This is safe because every call has an id, is read-only, or is idempotent. */
  private async untilAnswered<T>(call: () => Promise<T>): Promise<T> {
    const deadline = performance.now() + MAX_OUTAGE_MS;
    for (;;) {
      try {
        return await call();
      } catch (error) {
        const again = error instanceof LedgerError && AGAIN.has(error.code) && performance.now() < deadline;
        if (!again) throw error;
        this.unanswered += 1;
      }
    }
  }

  private moment(): number {
    this.moments += 1;
    return this.moments;
  }
}

function describe(error: unknown): string {
  return error instanceof LedgerError ? `${error.code} ${error.reason}: ${error.message}` : String(error);
}

function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
