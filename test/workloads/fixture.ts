import { partitionOfAccount } from '../../src/placement/account-placement';
import { TransferKind } from '../../src/proto/generated/ledger-v1';
import { transfers } from '../partitions/races/scene';
import { nameBeside } from '../support/name-beside';
import { type Call } from '../support/service-calls';

/** The limit that the payer and the payee have. It leaves room for one request of AMOUNT, but not for two. */
export const LIMITS = ['minimum', 'maximum', 'spending'] as const;
export type Limit = (typeof LIMITS)[number] | 'none';
export const AMOUNT = 60;
const ROOM = 100;
/** So little that the payer still has no room for two requests. */
const GRANTED = 5;

/** 1 January 2100 in microseconds. */
const FAR_FUTURE = 4_102_444_800_000_000;

export type Role = 'payer' | 'payee' | 'bank' | 'unopened';
type Target = 'payment' | 'hold' | 'order' | 'held order';

/** Returns a name or a text id that belongs to this partition, modulo four. */
export function nameIn(partition: number, prefix: string): string {
  for (let i = 0; ; i++)
    if (partitionOfAccount(`${prefix}-${i}`, { partitions: 4, hasKeys: false }) === partition % 4)
      return `${prefix}-${i}`;
}

/** Returns a UUID that is unique to the number of a fixture and a counter. */
export function uuidOf(fixture: number, counter: number): string {
  return `${String(fixture).padStart(8, '0')}-0000-4000-8000-${String(counter).padStart(12, '0')}`;
}

/** New accounts, and the earlier requests from the payer to the payee that a request refers to. */
export class Fixture {
  readonly payer: string;
  /** Of four partitions, this account is in another one than the payer, unless the fixture is local. */
  readonly payee: string;
  /** An account without limits in the payer's partition. */
  readonly bank: string;
  readonly unopened: string;
  readonly transferIds: string[] = [];
  readonly transactionIds: string[] = [];
  /** The names of the payer's grants, whether they exist or not. */
  readonly grants: string[] = [];
  holdTimeoutMs = 0;
  private readonly fundedGrants: { name: string }[] = [];
  private readonly targets = new Map<Target, string>();

  /** @param number makes names and ids unique among the fixtures that share a state */
  constructor(
    readonly number: number,
    readonly limit: Limit,
    readonly ledger = `L${number}`,
    isLocal = false,
  ) {
    const nameOf = (role: Role, distance: number) => nameIn(number + (isLocal ? 0 : distance), `${role}:${number}`);
    [this.payer, this.payee] = [nameOf('payer', 0), nameOf('payee', 1 + (number % 3))];
    [this.bank, this.unopened] = [nameOf('bank', 0), nameOf('unopened', 2)];
  }

  get accounts(): readonly string[] {
    return [this.payer, this.payee];
  }

  /** The calls that must precede the requests which have been built so far. The first one creates the ledger. */
  get setup(): Call[] {
    const { ledger, limit } = this;
    const used = AMOUNT * [...this.targets.keys()].filter((sort) => limit === 'spending' || isHeld(sort)).length;
    const returned = AMOUNT * [...this.targets.keys()].filter((sort) => !isHeld(sort)).length;
    const account = (name: string, debits: number, credits: number) => ({
      name,
      ledger,
      ...(limit === 'minimum' ? { min_balance: String(-ROOM - debits) } : { no_min_balance: true }),
      ...(limit === 'maximum' && { max_balance: String(ROOM + credits) }),
      ...(limit === 'spending' && { spending_limits: { limits: [{ per: 'day', amount: String(ROOM + debits) }] } }),
    });
    const accounts = [
      account(this.payer, used, 0),
      account(this.payee, limit === 'spending' ? returned : 0, used),
      { name: this.bank, ledger, no_min_balance: true },
    ];
    return [
      { method: 'CreateLedgers', request: { ledgers: [{ code: ledger, scale: 0, auto_open: true }] } },
      { method: 'OpenAccounts', request: { accounts } },
      ...this.fundedGrants.flatMap((grant) => [
        { method: 'OpenAccounts', request: { accounts: [grant] } },
        transfers({ id: grant.name, debit_account: this.bank, credit_account: grant.name, amount: String(GRANTED) }),
      ]),
      ...[...this.targets].flatMap(([sort, id]) => this.callsFor(sort, id)),
    ];
  }

  transferId(): string {
    return this.transferIds[this.transferIds.push(`transfer-${this.number}-${this.transferIds.length}`) - 1]!;
  }

  transferUuid(): string {
    return this.transferIds[this.transferIds.push(uuidOf(this.number, this.transferIds.length)) - 1]!;
  }

  transactionId(): string {
    return this.transactionIds[this.transactionIds.push(`whole-${this.number}-${this.transactionIds.length}`) - 1]!;
  }

  payment(from: Role = 'payer', to: Role = 'payee', id = this.transferId()): object {
    return { id, debit_account: this[from], credit_account: this[to], amount: String(AMOUNT) };
  }

  send(id = this.transactionId()): object {
    return { id, amount: String(AMOUNT), from: [{ account: this.payer }], to: [{ account: this.payee }] };
  }

  /** Returns the item that opens another grant of the payer. */
  grant(): { name: string; ledger: string; grant: object } {
    const name = nameBeside(this.payer, `${this.payer}:${this.grants.length}`);
    this.grants.push(name);
    return { name, ledger: this.ledger, grant: { of: this.payer, expires_at: FAR_FUTURE, priority: 7 } };
  }

  /** Adds a funded grant to the setup, and returns the source that spends it before the payer's own money. */
  payerWithGrants(): object {
    this.fundedGrants.push(this.grant());
    return { account: this.payer, grants: true };
  }

  /** Returns the id of the one earlier request of this sort, and adds that request to the setup. */
  target(sort: Target): string {
    if (!this.targets.has(sort))
      this.targets.set(sort, sort.endsWith('order') ? this.transactionId() : this.transferId());
    return this.targets.get(sort)!;
  }

  /** What is paid is also paid back, so that both posted balances begin at zero. */
  private callsFor(sort: Target, id: string): Call[] {
    const pending = isHeld(sort);
    const [kind, timeout_ms] = pending ? [TransferKind.PENDING, this.holdTimeoutMs] : [TransferKind.PLAIN, 0];
    const call = sort.endsWith('order')
      ? { method: 'Send', request: { ...this.send(id), pending, timeout_ms } }
      : transfers({ ...this.payment('payer', 'payee', id), kind, timeout_ms });
    return pending ? [call] : [call, transfers(this.payment('payee', 'payer', `${id}-back`))];
  }
}

function isHeld(sort: Target): boolean {
  return sort === 'hold' || sort === 'held order';
}
