/**
 * Generates random units for the APIs: new transfers, retries, retries with changed fields, transactions, and invalid
 * input.
 */
import { isUuid, type TransferRequest, type Unit } from './transfer-request';
import { SeededRandom } from '../../support/seeded-random';

export const LEDGERS = { USD: 2, JPY: 0, WEI: 18, DEV: 2 } as const;
export type LedgerCode = keyof typeof LEDGERS;
const CODES = Object.keys(LEDGERS) as LedgerCode[];
const ACCOUNTS = 8;
/** Far beyond the end of any test, because an expiry would append a record that no API call requested. */
const HOURS = 3_600_000;

/** Validation errors that need no state, each with the name that every API reports for it. */
const INVALID_FIELDS: readonly (readonly [string, Partial<TransferRequest>])[] = [
  ['amount_must_not_be_zero', { amount: '0.00' }],
  ['amount_invalid', { amount: '1,0' }],
  ['amount_precision', { amount: '1.00000000000000000001' }],
  ['amount_too_large', { amount: '9'.repeat(39) }],
  ['id_invalid', { id: '00000000-0000-0000-0000-000000000000' }],
  ['timeout_invalid', { kind: 'plain', timeoutMs: 5 }],
  ['pending_id_invalid', { kind: 'plain', refersTo: 'something' }],
  ['ledger_code_invalid', { ledger: 'a b' }],
  ['metadata_too_large', { metadata: 'x'.repeat(1025) }],
];

export class Draw {
  private readonly said: Unit[] = [];
  private readonly made: string[] = [];
  private readonly held: string[] = [];
  private next = 0;
  private readonly random: SeededRandom;

  constructor(private readonly seed: number) {
    this.random = new SeededRandom(seed);
  }

  unit(): Unit {
    const dice = this.below(100);
    const old = this.one(this.said);
    if (dice < 14 && old !== undefined) return this.again(old);
    const isGroup = dice < 34;
    const transfers = Array.from({ length: isGroup ? 1 + this.below(4) : 1 }, () => this.transfer());
    const unit = { group: isGroup ? this.id() : '', transfers };
    if (isGroup && this.below(8) === 0 && old !== undefined) transfers.push(this.one(old.transfers)!);
    this.said.push(unit);
    return unit;
  }

  private again(unit: Unit): Unit {
    const dice = this.below(6);
    if (unit.group !== '') {
      if (dice === 0) return { ...unit, transfers: [...unit.transfers].reverse() };
      if (dice === 1) return { ...unit, transfers: unit.transfers.slice(1 % unit.transfers.length) };
      if (dice === 2) return { ...unit, group: this.id() };
      return dice === 3 ? { group: '', transfers: [this.one(unit.transfers)!] } : unit;
    }
    const changes: Partial<TransferRequest>[] = [
      { code: 99 },
      { userData: 7n },
      { metadata: 'other' },
      { effectiveTime: 5 },
    ];
    const isSound = unit.transfers.every(({ fault }) => fault === undefined);
    return dice < 2 && isSound ? { ...unit, transfers: [{ ...unit.transfers[0]!, ...this.one(changes) }] } : unit;
  }

  private transfer(): TransferRequest {
    const dice = this.below(100);
    const ledger = this.one(CODES)!;
    const id = this.below(40) === 0 ? (this.one(this.made) ?? this.id()) : this.id();
    const plain: TransferRequest = {
      id,
      kind: 'plain',
      refersTo: '',
      balancing: this.below(8) === 0,
      timeoutMs: 0,
      fault: undefined,
      from: this.below(3) === 0 ? `bank ${ledger}` : this.account(ledger),
      to: this.below(30) === 0 ? this.account('USD') : this.account(ledger),
      // If no ledger is named, only the state machine can detect that an amount has too many decimal places.
      ...this.worth(ledger),
      code: this.below(3),
      userData: this.below(20) === 0 ? 2n ** 64n - 1n : 0n,
      metadata: this.below(12) === 0 ? 'why' : '',
      effectiveTime: this.below(12) === 0 ? 1 + this.below(999) : 0,
      importedTime: this.below(15) === 0 ? (this.below(2) === 0 ? 7 : 2 ** 52) : 0,
    };
    if (dice >= 70) return this.referring(plain, dice);
    if (dice < 5) return this.misshapen(plain);
    this.made.push(id);
    if (plain.from === plain.to) return { ...plain, fault: 'accounts_must_be_different' };
    if (dice < 40) return plain;
    this.held.push(id);
    const timeoutMs = plain.importedTime === 0 ? this.below(2) * HOURS : 0;
    return { ...plain, kind: 'pending', timeoutMs };
  }

  private misshapen(plain: TransferRequest): TransferRequest {
    const [fault, change] = this.one(INVALID_FIELDS)!;
    const to = plain.from === plain.to ? `${plain.to}, another` : plain.to;
    return { ...plain, to, amount: '1', ledger: 'USD', importedTime: 0, ...change, fault };
  }

  private referring(plain: TransferRequest, dice: number): TransferRequest {
    const kind = dice < 82 ? 'post' : dice < 88 ? 'void' : 'reverse';
    const refersTo = (kind === 'reverse' ? undefined : this.one(this.held)) ?? this.one(this.made) ?? 'nothing';
    this.made.push(plain.id);
    const named = this.below(15) === 0 ? { from: this.account('USD'), to: 'bank USD' } : { from: '', to: '' };
    const amount = kind !== 'void' && this.below(3) === 0 ? String(1 + this.below(40)) : '';
    return { ...plain, ...named, kind, refersTo, amount, ledger: '', balancing: false };
  }

  private worth(ledger: LedgerCode): { amount: string; ledger: string } {
    const whole = this.below(30) === 0 ? 10 ** 6 : 1 + this.below(40);
    if (this.below(3) === 0 || ledger === 'JPY')
      return { amount: String(whole), ledger: this.below(2) === 0 ? '' : ledger };
    const digits = ledger === 'DEV' ? '.005' : ledger === 'WEI' ? `.${'0'.repeat(17)}1` : '.25';
    return { amount: `${whole}${digits}`, ledger };
  }

  account(ledger: string): string {
    const n = this.below(ACCOUNTS);
    // One name uses a different Unicode normalization form than the stored one.
    return n === 0 ? `${ledger} \u00e9` : `${ledger} ${n}`;
  }

  private id(): string {
    this.next++;
    if (this.below(4) === 0) return `order ${this.next}`;
    return `a0eebc99-${this.seed
      .toString(16)
      .padStart(8, '0')
      .replace(/(....)$/, '-$1')}-8b6d-${String(this.next).padStart(12, '0')}`;
  }

  one<T>(items: readonly T[]): T | undefined {
    return items[this.below(items.length)];
  }

  /** Returns an integer below `end`. */
  below(end: number): number {
    return (this.random.next() * 2 ** 32) % end;
  }

  /** Returns the same id in another spelling, if it has one. */
  spelled(id: string): string {
    if (!isUuid(id)) return id;
    const spellings = [id, id.toUpperCase(), id.replaceAll('-', ''), `{${id}}`, `urn:uuid:${id}`];
    return this.one(spellings)!;
  }

  /** Returns the same name in a form that is not normalized. */
  named(name: string): string {
    return this.below(3) === 0 && name !== '' ? `  ${name.normalize('NFD')}\u00a0` : name;
  }

  /** Returns the same amount with insignificant zeros. */
  padded(amount: string): string {
    if (!/^\d+(\.\d+)?$/.test(amount) || amount.length > 30) return amount;
    return this.one([amount, `00${amount}`, amount.includes('.') ? `${amount}0` : `${amount}.00`])!;
  }
}
