import { type Answer, type Call, resultsOf } from '../../support/service-calls';
import { transfers } from './scene';

const LIMIT = 5;
const DAY_IN_BERLIN = new Intl.DateTimeFormat('sv-SE', { timeZone: 'Europe/Berlin' });

/** An account whose only bound is a daily limit. Its payments must keep that limit by their own timestamps. */
export class MidnightCard {
  /** The card, and shops in four partitions. */
  readonly accounts: readonly string[];
  readonly spentByDay = new Map<string, number>();
  private payments = 0;

  constructor(
    private readonly name: string,
    private readonly ledger: string,
  ) {
    this.accounts = [name, ...[...'wxyz'].map((letter) => `${name}-${letter}`)];
  }

  opening(): Call {
    const spending_limits = { limits: [{ per: 'day', amount: String(LIMIT), time_zone: 'Europe/Berlin' }] };
    return {
      method: 'OpenAccounts',
      request: {
        accounts: this.accounts.map((name) => ({ name, ledger: this.ledger, no_min_balance: true, spending_limits })),
      },
    };
  }

  /** Takes turns between local transfers, three-step cross-partition transfers and rounds. */
  payment(): Call {
    const number = this.payments++;
    const [id, shop] = [`${this.name}-${number}`, this.accounts[1 + (number % 4)]];
    if (number % 3 > 0) return transfers({ id, debit_account: this.name, credit_account: shop, amount: '1' });
    return { method: 'Send', request: { id, amount: '1', from: [{ account: this.name }], to: [{ account: shop }] } };
  }

  /** Takes the final answer to a payment, and returns what is wrong with it, if anything. */
  problemWith(answer: Answer): string | undefined {
    const { result, timestamp } = resultsOf(answer)[0] ?? { result: answer.error, timestamp: 0 };
    if (result !== 'ok')
      return result === 'spending_limit_exceeded' ? undefined : `A payment of ${this.name} got ${result}.`;
    const day = DAY_IN_BERLIN.format(timestamp / 1000);
    const spent = (this.spentByDay.get(day) ?? 0) + 1;
    this.spentByDay.set(day, spent);
    return spent > LIMIT ? `${this.name} has spent ${spent} on ${day}, with a limit of ${LIMIT}.` : undefined;
  }
}
