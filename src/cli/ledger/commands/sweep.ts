/** The `sweep` command, which moves what is left in expired grants to an account, and old debts to their owners. */
import { type Command } from 'commander';
import { type LedgerClient, LedgerError } from '../../../client';
import { definedFields } from '../../../platform/values';
import { formatMinor } from '../../../ledger/commands/amounts';
import { collectRepeated } from '../arguments';
import {
  freeAmountOf,
  GrantSweeper,
  type ListedAccount,
  scaleOf,
  type SweepOptions,
  type SweepTarget,
  type SweptPart,
} from '../grant-sweeper';
import { timeText } from '../output';
import { printable } from '../../../text/printable';
import { type Session } from '../session';
import { CommandRefusedError, UsageError } from '../terminal';

/** The grants of one page are swept concurrently, and nothing but their sums is kept afterwards. */
const PAGE_SIZE = 200;

interface SweepFlags extends SweepOptions {
  readonly to: readonly string[];
  readonly prefix?: string;
}

interface LedgerSums {
  /** Undefined if no `--to` is in this ledger. */
  readonly to: string | undefined;
  readonly scale: number;
  readonly swept: { grants: number; minor: bigint };
  readonly left: { grants: number; minor: bigint };
}

export function addSweepCommand(program: Command, session: () => Session): void {
  program
    .command('sweep')
    .description('move what is left in expired grants to an account; safe to repeat')
    .requiredOption('--to <account>', 'gets the grants of its ledger; repeat it for other ledgers', collectRepeated)
    .option('--prefix <text>', 'only grants whose names start with this text')
    .option('--force', 'ignore freezes, spending limits and the maximum balance of --to', false)
    .option('--dry-run', 'show what would move, and change nothing', false)
    .action(async (flags: SweepFlags) => {
      const current = session();
      current.terminal.continueIfStdoutCloses();
      await current.connected(async (client) => new Sweep(current, client, flags).run(await targetsOf(client, flags)));
    });
}

/** Returns the target of each ledger. */
async function targetsOf(client: LedgerClient<'return'>, { to, force }: SweepFlags): Promise<Map<string, SweepTarget>> {
  const ledgers = await client.accounting.ledgers();
  const targets = new Map<string, SweepTarget>();
  for (const given of to) {
    const { account, balance } = await client.account(given);
    const { name, ledger, frozen } = account;
    const other = targets.get(ledger)?.account;
    if (other !== undefined) throw new UsageError(`--to: ${other} and ${name} are both in the ledger ${ledger}`);
    if (account.grant?.expired) throw new UsageError(`--to: ${name} is an expired grant itself`);
    if (account.closed) throw new CommandRefusedError('credit_account_closed', `${name} is closed`);
    if (!force && (frozen === 'credits' || frozen === 'all'))
      throw new CommandRefusedError('credit_account_frozen', `${name} is frozen; lift its freeze, or give --force`);
    const closedBefore = ledgers.find(({ code }) => code === ledger)?.closedBefore ?? 0;
    targets.set(ledger, { account: name, scale: scaleOf(balance), closedBefore });
  }
  return targets;
}

class Sweep {
  private readonly sums = new Map<string, LedgerSums>();
  private firstRefusal: string | undefined;

  constructor(
    private readonly session: Session,
    private readonly client: LedgerClient<'return'>,
    private readonly flags: SweepFlags,
  ) {}

  async run(targets: ReadonlyMap<string, SweepTarget>): Promise<void> {
    const { dryRun, force, prefix } = this.flags;
    const sweeper = new GrantSweeper(this.client, { dryRun, force });
    for (const [ledger, { account, scale }] of targets) this.sumsOf(ledger, scale, account);
    let [pageToken, count] = ['', 0];
    do {
      const page = await sweeper.list({ ...definedFields({ prefix }), pageSize: PAGE_SIZE, pageToken });
      const sweeps = page.accounts.map(async (grant) => {
        const target = targets.get(grant.account.ledger);
        const hasWork = target !== undefined || freeAmountOf(grant.balance) < 0n;
        this.report(grant, hasWork ? await sweeper.sweep(grant, target) : undefined);
      });
      const failure = (await Promise.allSettled(sweeps)).find((sweep) => sweep.status === 'rejected');
      if (failure) throw withoutId(failure.reason);
      this.session.reportPrinted((count += sweeps.length), 'grants');
      pageToken = page.nextPageToken;
    } while (pageToken !== '' && !this.session.terminal.signal.aborted);
    this.session.progress.clear();
    this.printSums();
    if (pageToken !== '')
      throw new CommandRefusedError('interrupted', 'further grants were not counted or swept; run the command again');
    if (this.firstRefusal !== undefined)
      throw new CommandRefusedError(this.firstRefusal, `some grants ${dryRun ? 'would not be' : 'were not'} swept`);
  }

  private sumsOf(ledger: string, scale: number, to?: string): LedgerSums {
    const sums = this.sums.get(ledger) ?? {
      to,
      scale,
      swept: { grants: 0, minor: 0n },
      left: { grants: 0, minor: 0n },
    };
    this.sums.set(ledger, sums);
    return sums;
  }

  /** @param parts undefined if no `--to` is in the grant's ledger */
  private report({ account, balance }: ListedAccount, parts: readonly SweptPart[] | undefined): void {
    const scale = scaleOf(balance);
    for (const part of parts ?? []) {
      if (part.result !== 'ok') this.firstRefusal ??= part.result;
      this.printPart(account, part, formatMinor(part.minor, scale));
    }
    // A debt goes to the owner, so it is not among the sums for `--to`.
    const effects = parts?.filter(({ minor }) => minor > 0n);
    if (effects?.length === 0) return;
    const { swept, left } = this.sumsOf(account.ledger, scale);
    if (effects === undefined) {
      left.grants += 1;
      left.minor += freeAmountOf(balance);
      return;
    }
    if (effects.some(({ result }) => result === 'ok')) swept.grants += 1;
    if (effects.some(({ result }) => result !== 'ok')) left.grants += 1;
    for (const part of effects) (part.result === 'ok' ? swept : left).minor += part.minor;
  }

  private printPart({ name, ledger, grant }: ListedAccount['account'], part: SweptPart, amount: string): void {
    const { output } = this.session;
    const { result, message, effectiveTime = null, id = null } = part;
    this.session.clearProgressForOutput();
    if (output.json) return output.document({ grant: name, ledger, amount, result, message, effectiveTime, id });
    const date = `dated ${effectiveTime === null ? 'now' : timeText(effectiveTime)}`;
    const done = part.minor < 0n ? `debt moved to ${grant?.of ?? ''}` : date;
    output.line(printable(`${name}  ${amount} ${ledger}  ${result === 'ok' ? done : `${result}: ${message}`}`));
  }

  private printSums(): void {
    const { output } = this.session;
    const { dryRun } = this.flags;
    const ledgers = [...this.sums].map(([ledger, { to, scale, swept, left }]) => ({
      ledger,
      to: to ?? null,
      grants: swept.grants,
      amount: formatMinor(swept.minor, scale),
      grantsLeft: left.grants,
      amountLeft: formatMinor(left.minor, scale),
    }));
    output.list(
      { dryRun, ledgers },
      ['ledger', 'to', 'grants', dryRun ? 'would move' : 'moved', 'grants left', 'amount left'],
      ledgers.map((one) => [one.ledger, one.to ?? undefined, one.grants, one.amount, one.grantsLeft, one.amountLeft]),
    );
    for (const { ledger } of ledgers.filter(({ to }) => to === null))
      output.note(`The ledger ${ledger} has expired grants too. To sweep them, add --to with one of its accounts.`);
    if (dryRun) output.note('a dry run: nothing was done');
  }
}

/** The usual advice is to repeat a write with its id, which this command neither takes nor needs. */
function withoutId(error: unknown): unknown {
  if (!(error instanceof LedgerError) || !error.outcomeUnknown) return error;
  const message = 'A send got no answer. Run the command again: nothing is moved twice.';
  return new LedgerError(error.code, error.reason, message, { cause: error });
}
