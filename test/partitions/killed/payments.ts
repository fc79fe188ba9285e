import { setTimeout as pause } from 'node:timers/promises';
import {
  LedgerClient,
  LedgerError,
  partitionOfKey,
  type TransferInput,
  type TransferOutcome,
} from '../../../src/client';
import { burnsId, resultCodeByName } from '../../../src/ledger/commands/result-codes';
import { SeededRandom } from '../../support/seeded-random';

/** A request that a caller retries until it has the final result. Each of its transfers has an outcome. */
interface ClientRequest {
  readonly transfers: readonly TransferInput[];
  readonly ask: (client: LedgerClient<'return'>) => Promise<readonly TransferOutcome[]>;
}

export const PARTITIONS = 4;
const ACCOUNTS_EACH = 4;
const FUNDS = 10_000n;
const MAXIMUM = 12_000n;
const CALLERS = 8;
/** A call is retried after this timeout. Exceeding the retry limit below indicates a bug. */
const CALL_TIMEOUT_MS = 10_000;
const MAX_RETRIES = 60;
/** Results that are not final, so the caller has to retry. */
const OPEN = new Set(['transfer_under_way', 'partition_unavailable']);

/** The accounts of each partition; the last one has a maximum balance. */
export const ACCOUNTS = Array.from({ length: PARTITIONS }, (_, partition) => {
  const names = Array.from({ length: 1_000 }, (_, i) => `account-${i}`);
  return names.filter((name) => partitionOfKey(name, PARTITIONS) === partition).slice(0, ACCOUNTS_EACH);
});

/**
 * Callers that make cross-partition payments, alone or in transactions, or create holds and then post or void them.
 * They retry requests that have no result, and also resend completed ones to check that the result is stable.
 */
export class Payments {
  readonly findings: string[] = [];
  answered = 0;
  refused = 0;
  askedAgain = 0;
  /** The expected balance of each account in cents, according to the responses. */
  readonly balances = new Map(ACCOUNTS.flat().map((name) => [name, FUNDS]));
  private next = 0;
  private isEnded = false;
  private callers: readonly Promise<void>[] = [];

  private constructor(
    private readonly seed: number,
    /** The first client uses all nodes. Each of the others uses a single node. */
    private readonly clients: readonly LedgerClient<'return'>[],
  ) {}

  static async begin(seed: number, addresses: readonly string[]): Promise<Payments> {
    const options = { timeoutMs: CALL_TIMEOUT_MS };
    const all = [[...addresses], ...addresses.map((address) => [address])];
    const clients = await Promise.all(
      all.map((some) => LedgerClient.connect({ addresses: some, ...options, refusals: 'return' })),
    );
    const payments = new Payments(seed, clients);
    await payments.open();
    payments.callers = Array.from({ length: CALLERS }, (_, caller) => payments.pay(caller));
    return payments;
  }

  private async open(): Promise<void> {
    const [client] = this.clients as [LedgerClient];
    const banks = ACCOUNTS.map((_, partition) => bankOf(partition));
    const opened = await client.openAccounts([
      ...banks.map((name) => ({ name, ledger: 'USD', minBalance: null })),
      ...ACCOUNTS.flatMap((names) =>
        names.map((name, i) => ({
          name,
          ledger: 'USD',
          ...(i === ACCOUNTS_EACH - 1 && { maxBalance: cents(MAXIMUM) }),
        })),
      ),
    ]);
    const funded = await client.transfers(
      ACCOUNTS.flatMap((names, partition) =>
        names.map((name) => ({ debitAccount: bankOf(partition), creditAccount: name, amount: cents(FUNDS) })),
      ),
    );
    const failed = [...opened, ...funded].find(({ result }) => result !== 'ok');
    if (failed) throw new Error(`The accounts could not be prepared: ${failed.result}.`);
  }

  /** Resolves when every payment has its result. */
  async end(): Promise<void> {
    this.isEnded = true;
    await Promise.all(this.callers);
  }

  async close(): Promise<void> {
    await Promise.all(this.clients.map((client) => client.close()));
  }

  private async pay(caller: number): Promise<void> {
    const random = new SeededRandom(this.seed * 1_000 + caller);
    while (!this.isEnded) {
      const kind = random.next();
      if (kind < 0.2) await this.hold(random);
      else await this.do(kind < 0.4 ? this.drawGroup(random) : alone(this.draw(random)), random);
    }
  }

  /** @returns the final outcomes */
  private async do(clientRequest: ClientRequest, random: SeededRandom): Promise<readonly TransferOutcome[]> {
    const isTwice = random.chance(0.1);
    const asks = Array.from({ length: isTwice ? 2 : 1 }, () =>
      this.retryUntilFinal(clientRequest, this.anyClient(random)),
    );
    const [outcomes, others] = (await Promise.all(asks)) as [readonly TransferOutcome[], (readonly TransferOutcome[])?];
    this.count(clientRequest, outcomes);
    if (others) this.compare(clientRequest, outcomes, others);
    if (random.chance(0.3))
      this.compare(clientRequest, outcomes, await this.retryUntilFinal(clientRequest, this.anyClient(random)));
    return outcomes;
  }

  /** Creates a hold. Some holds are left to expire; on the others, two callers act concurrently. */
  private async hold(random: SeededRandom): Promise<void> {
    const expires = random.chance(0.3);
    const payment = this.draw(random);
    const timeoutMs = expires ? { timeoutMs: 1 + random.below(2_000) } : {};
    const [held] = await this.do(alone({ ...payment, kind: 'pending', ...timeoutMs }), random);
    if (held?.result !== 'ok' || (expires && random.chance(0.5))) return;
    const ends = [random.chance(0.3), random.chance(0.5)].map((isVoid, i): TransferInput => {
      const amount = random.chance(0.5) ? {} : { amount: '0.01' };
      const id = `${payment.id}-${i}`;
      return isVoid
        ? { id, kind: 'void', pendingId: payment.id }
        : { id, kind: 'post', pendingId: payment.id, ...amount };
    });
    const outcomes = await Promise.all(ends.map((end) => this.do(alone(end, payment), random)));
    const done = outcomes.flat().filter(({ result }) => result === 'ok').length;
    if (done === 1 || (done === 0 && expires)) return;
    this.findings.push(`${payment.id} was held, and then ended ${done} times`);
  }

  private draw(random: SeededRandom, from = random.below(PARTITIONS)): Payment {
    const to = (from + 1 + random.below(PARTITIONS - 1)) % PARTITIONS;
    const [debitAccount, creditAccount] = [from, to].map(
      (partition) => ACCOUNTS[partition]?.[random.below(ACCOUNTS_EACH)] as string,
    ) as [string, string];
    const amount = cents(BigInt(1 + random.below(random.chance(0.05) ? 30_000 : 1_000)));
    return { id: `payment-${this.next++}`, debitAccount, creditAccount, amount };
  }

  private drawGroup(random: SeededRandom): ClientRequest {
    const from = random.chance(0.5) ? random.below(PARTITIONS) : undefined;
    const transfers = Array.from({ length: 2 + random.below(2) }, () => this.draw(random, from));
    const id = `group-${this.next++}`;
    return { transfers, ask: async (client) => (await client.transaction({ id, transfers })).transfers };
  }

  /** Picks a client, usually the one that knows all nodes. */
  private anyClient(random: SeededRandom): LedgerClient<'return'> {
    const [all] = this.clients as [LedgerClient];
    return random.chance(0.7) ? all : (this.clients[random.below(this.clients.length)] as LedgerClient<'return'>);
  }

  /** Retries a request until its outcomes are final. */
  private async retryUntilFinal(
    clientRequest: ClientRequest,
    client: LedgerClient<'return'>,
  ): Promise<readonly TransferOutcome[]> {
    let why = '';
    for (let i = 0; i < MAX_RETRIES; i++) {
      try {
        const outcomes = await clientRequest.ask(client);
        const open = outcomes.find(({ result }) => OPEN.has(result));
        if (open === undefined) return outcomes;
        why = open.result;
      } catch (error) {
        if (!(error instanceof LedgerError)) throw error;
        why = `${error.reason}: ${error.message}`;
      }
      // The node may be down, so pause to avoid retrying in a tight loop.
      await pause(100);
    }
    throw new Error(
      `${nameOf(clientRequest)} has no answer after ${MAX_RETRIES} calls; the last one ended with ${why}.`,
    );
  }

  private count(clientRequest: ClientRequest, outcomes: readonly TransferOutcome[]): void {
    outcomes.forEach(({ amountMoved, result }, i) => {
      this.answered += 1;
      if (result !== 'ok') return void (this.refused += 1);
      const amount = BigInt(amountMoved.replace('.', ''));
      const { debitAccount = '', creditAccount = '' } = clientRequest.transfers[i] as TransferInput;
      this.balances.set(debitAccount, (this.balances.get(debitAccount) as bigint) - amount);
      this.balances.set(creditAccount, (this.balances.get(creditAccount) as bigint) + amount);
    });
  }

  private compare(
    clientRequest: ClientRequest,
    first: readonly TransferOutcome[],
    again: readonly TransferOutcome[],
  ): void {
    this.askedAgain += 1;

    const isSame = first.every((outcome, i) => {
      // Other refusals don't use up the id, so the transfer is evaluated again and refused again.
      const isKept = outcome.result === 'ok' || isFinal(outcome.result);
      const keys = isKept ? (['result', 'offset', 'timestamp', 'amountMoved'] as const) : (['result'] as const);
      return keys.every((key) => outcome[key] === again[i]?.[key]);
    });
    if (isSame) return;
    this.findings.push(
      `${nameOf(clientRequest)} was answered ${JSON.stringify(first)}, and then ${JSON.stringify(again)}`,
    );
  }
}

type Payment = Required<Pick<TransferInput, 'id' | 'debitAccount' | 'creditAccount' | 'amount'>>;

/** @param accounts the accounts of the referenced transfer */
function alone(transfer: TransferInput, accounts: Partial<Payment> = {}): ClientRequest {
  const { debitAccount, creditAccount } = { ...accounts, ...transfer };
  return {
    transfers: [{ ...transfer, debitAccount, creditAccount }],
    ask: async (client) => [await client.transfer(transfer)],
  };
}

function nameOf({ transfers }: ClientRequest): string {
  return transfers.map(({ id }) => id).join(' and ');
}

function isFinal(result: string): boolean {
  const code = resultCodeByName(result);
  return code !== undefined && burnsId(code);
}

/** Returns the account that funds all other accounts of this partition. */
function bankOf(partition: number): string {
  const names = Array.from({ length: 1_000 }, (_, i) => `bank-${i}`);
  return names.find((name) => partitionOfKey(name, PARTITIONS) === partition) as string;
}

function cents(amount: bigint): string {
  const digits = String(amount).padStart(3, '0');
  return `${digits.slice(0, -2)}.${digits.slice(-2)}`;
}
