import { type AccountingCommand } from '../../src/ledger/accounting/accounting-commands';
import { ACCOUNT_TYPES } from '../../src/ledger/accounting/chart';
import { type Command, type ReferringCommand, type TransferCommand } from '../../src/ledger/commands/commands';
import { normaliseId, type TransferId } from '../../src/ledger/commands/identifiers';
import { type Send, type SplitRequest } from '../../src/ledger/commands/split-command';
import { TransferFlag } from '../../src/ledger/codecs/transfer-fields';
import { createLedger, linked, openAccount } from '../ledger/ledger-under-test';
import { FlowDrawer } from '../ledger/money-flows/flow-drawer';
import { type SeededRandom } from '../support/seeded-random';

export const BOOKS_LEDGER = 'BOOKS';
const FIRST_ACCOUNTS = ['books:bank', 'books:anna', 'books:ben', 'books:cleo'];
/** The last two forms of names are too short and too long for the patterns of the first two. */
const LATER_ACCOUNTS = [1, 2, 3, 4, 5].flatMap((n) => [
  `books:${n}:cash`,
  `books:${n}:fees`,
  `books:${n}`,
  `books:${n}:cash:old`,
]);
export const BOOKS_ACCOUNTS: readonly string[] = [...FIRST_ACCOUNTS, ...LATER_ACCOUNTS];
const PATTERNS = ['books:1:*', 'books:*:cash', 'books:*:fees', 'books:*:*', 'books:*'];
const HASH_BYTES = 32;
/** Effective times and closes are drawn within this many microseconds of the current time. */
const SPREAD = 40_000;

/** Draws charts, closes and seals, and back-dated transfers of every kind, some of which name new accounts. */
export class PeriodDrawer {
  /** The time of the newest record that the caller has seen. */
  now = 0;
  readonly flows: FlowDrawer;
  private readonly accounts = [...FIRST_ACCOUNTS, LATER_ACCOUNTS[0]!];
  private readonly closes: number[] = [];
  private lastChart: AccountingCommand | undefined;
  private ids = 0;

  constructor(private readonly random: SeededRandom) {
    this.flows = new FlowDrawer(random, this.accounts);
  }

  setUp(): Command[] {
    const openings = FIRST_ACCOUNTS.map((name, i) =>
      openAccount(name, { ledger: BOOKS_LEDGER, min: i ? '-50' : 'none' }),
    );
    return [createLedger(BOOKS_LEDGER, { autoOpen: this.random.chance(0.5), min: -100n }), ...openings];
  }

  chart(): AccountingCommand {
    const { flows, random } = this;
    if (this.lastChart && random.chance(0.2)) return this.lastChart;
    const entries = PATTERNS.filter(() => random.chance(0.4)).map((pattern) => ({
      pattern,
      type: flows.pick(ACCOUNT_TYPES),
      autoOpen: random.chance(0.7),
      defaultMinBalance: flows.pick([undefined, 0n, -300n]),
      defaultMaxBalance: flows.pick([undefined, undefined, 400n]),
    }));
    this.lastChart = { kind: 'set_chart', ledger: BOOKS_LEDGER, strict: random.chance(0.6), entries, revision: 0 };
    return this.lastChart;
  }

  close(): Extract<Command, { kind: 'close_period' }> {
    const before = this.time();
    this.closes.push(before);
    return { kind: 'close_period', ledger: BOOKS_LEDGER, before, salt: this.hash() };
  }

  /** The state machine does not check the content of a seal, so it is arbitrary. */
  seal(): AccountingCommand {
    const before = this.flows.pick([...this.closes.slice(-3), this.now]);
    const totals = [0n, -5n, 5n, 0n, 0n, 0n];
    return { kind: 'seal_period', ledger: BOOKS_LEDGER, before, root: this.hash(), accounts: 2, totals };
  }

  opening(): Command {
    const min = this.random.chance(0.3) ? { min: '-3' } : {};
    return openAccount(this.flows.pick(LATER_ACCOUNTS), { ledger: BOOKS_LEDGER, ...min });
  }

  transfer(): TransferCommand {
    this.accounts[FIRST_ACCOUNTS.length] = this.flows.pick(LATER_ACCOUNTS);
    return this.imported(this.dated(this.flows.transfer()));
  }

  /** Posts, voids, adjusts or reverses a transfer. */
  change(to: TransferId): ReferringCommand {
    return this.imported(this.dated(this.flows.change(to)));
  }

  /**
   * Draws a payment or a hold that is likely to succeed, and changes that fit it. Most random changes are refused
   * before their time is checked. The changes are drawn lazily, so that they can be dated around a close that comes
   * between.
   */
  withChanges(): { readonly original: TransferCommand; readonly change: () => ReferringCommand } {
    const { flows, random } = this;
    const isHold = random.chance(0.6);
    const original = {
      ...this.dated(flows.transfer()),
      debit: { name: FIRST_ACCOUNTS[0]! },
      credit: { name: flows.pick(FIRST_ACCOUNTS.slice(1)) },
      amount: { text: '20' },
      flags: isHold ? TransferFlag.PENDING : 0,
      effectiveTime: undefined,
    };
    const change = (): ReferringCommand => {
      const action = isHold ? flows.pick(['post', 'post', 'void', 'adjust'] as const) : 'reverse';
      const keepRest = action === 'post' || action === 'void';
      const amount = { text: action === 'adjust' ? '15' : '1' };
      return { ...this.change(original.id), action, amount, keepRest, timeoutMs: undefined };
    };
    return { original, change };
  }

  transaction(): Command[] {
    return linked(`books-${++this.ids}`, this.transfer(), this.transfer());
  }

  send(): SplitRequest & { readonly order: Send } {
    return this.dated(this.flows.send());
  }

  /** Gives a request a new id, and often the ledger's code and an effective time. */
  dated<Request extends Pick<SplitRequest, 'id' | 'ledger'>>(request: Request): Request {
    const { random } = this;
    const id = normaliseId(`books-${++this.ids}`)!;
    const effectiveTime = random.chance(0.6) ? this.time() : undefined;
    return { ...request, id, ledger: random.chance(0.7) ? BOOKS_LEDGER : '', effectiveTime, conditions: [] };
  }

  private imported<Transfer extends TransferCommand | ReferringCommand>(transfer: Transfer): Transfer {
    const isImported = transfer.timeoutMs === undefined && this.random.chance(0.2);
    return isImported ? { ...transfer, importedTime: this.time() } : transfer;
  }

  /** Many times are at the end of a period or one microsecond from it, and a few are in the future. */
  private time(): number {
    const { random, closes } = this;
    if (closes.length > 0 && random.chance(0.4)) return this.flows.pick(closes.slice(-2)) + random.below(3) - 1;
    return this.now + SPREAD / 4 - random.below(SPREAD);
  }

  private hash(): Buffer {
    return Buffer.alloc(HASH_BYTES, this.random.below(256));
  }
}
