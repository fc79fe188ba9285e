import type { Command } from '../../src/ledger/codecs/command-codec';
import { formatId, type TransferId } from '../../src/ledger/commands/identifiers';
import type { OutcomeRow } from '../../src/ledger/records/outcome-row';
import { ResultCode, resultName } from '../../src/ledger/commands/result-codes';
import type { LedgerReader } from '../../src/ledger/reader';
import { BOOKS_ACCOUNTS, BOOKS_LEDGER, PeriodDrawer } from '../accounting/period-drawer';
import { recordsOf } from '../ledger/money-flows/flow-drawer';
import type { SeededRandom } from '../support/seeded-random';
import { isRow } from './cross-transfer-client';
import type { Simulation } from './simulation';
import { violated } from './violation';
import { MILLISECOND } from './virtual-time';
import { submitCommands } from '../support/ledger-writes';

const BOOKS_CHANCE = 0.5;
const MAX_DEADLINE_MS = 1_500;
const MAX_ATTEMPTS = 4;
const SETUP_ATTEMPTS = 20;
/** Posts, voids and reversals refer to one of this many recent transfers. */
const RECENT = 6;

/**
 * A client that sets charts, closes periods and back-dates transfers in a ledger of its own. With one partition, the
 * model of the rules also checks each of its outcomes.
 */
export class BooksClient {
  private readonly random: SeededRandom;
  private readonly drawer: PeriodDrawer;
  private readonly made: TransferId[] = [];
  /** The end of the latest period whose close was acknowledged. */
  private closedBefore = 0;
  /** Transfers that were first sent when the close of their period had been acknowledged. */
  private readonly tooLate: TransferId[] = [];

  private constructor(private readonly sim: Simulation) {
    this.random = sim.random('client books');
    this.drawer = new PeriodDrawer(this.random);
    for (const name of BOOKS_ACCOUNTS) sim.history.apart.add(name);
  }

  /** Returns undefined for the runs that have no such client. */
  static of(sim: Simulation): BooksClient | undefined {
    return sim.random('charts and closes').chance(BOOKS_CHANCE) ? new BooksClient(sim) : undefined;
  }

  async prepare(): Promise<boolean> {
    for (const command of this.drawer.setUp()) {
      const [outcome] = await this.submit([command], SETUP_ATTEMPTS);
      if (outcome?.result !== ResultCode.OK) return false;
    }
    return true;
  }

  /** Runs until `stopped` returns true, and finishes the operation in progress. */
  async run(stopped: () => boolean): Promise<void> {
    const { drawer, made, random } = this;
    while (!stopped()) {
      await this.sim.time.sleep(random.below(80 * MILLISECOND));
      const dice = random.next();
      if (dice < 0.06) await this.submit([drawer.chart()]);
      else if (dice < 0.1) await this.close();
      else if (dice < 0.2) await this.changeAfterClose();
      else if (dice < 0.23) await this.submit([drawer.seal()]);
      else if (dice < 0.28) await this.submit([drawer.opening()]);
      else if (dice < 0.55 || made.length === 0) await this.pay([drawer.transfer()]);
      else if (dice < 0.8) await this.pay([drawer.change(drawer.flows.pick(made.slice(-RECENT)))]);
      else if (dice < 0.9) await this.pay(drawer.transaction());
      else await this.pay(recordsOf(drawer.send()));
    }
  }

  /** Whether every partition has the chart and the closes of partition 0. */
  areCopied(): boolean {
    const versions = this.partitions().map((reader) => {
      const { chart, periods } = reader.books(BOOKS_LEDGER);
      return [chart?.revision, ...periods.map(({ before }) => before)].join();
    });
    return new Set(versions).size === 1;
  }

  /** Checks the final state, in which a transfer may have been applied although the client got no response. */
  check(ledger: LedgerReader): void {
    for (const id of this.tooLate) {
      if (ledger.transferById(id)?.result === ResultCode.OK)
        violated('a closed period never changes', `${formatId(id)} was applied in a period that was closed before`);
    }
  }

  private async close(): Promise<void> {
    const command = this.drawer.close();
    const [outcome] = await this.submit([command]);
    if (outcome?.result !== ResultCode.OK) return;
    this.closedBefore = Math.max(this.closedBefore, command.before);
    for (const [partition, reader] of this.partitions().entries()) {
      if (reader.books(BOOKS_LEDGER).periods.some(({ before }) => before === command.before)) continue;
      violated(
        'a closed period never changes',
        `partition ${partition} lacks the acknowledged close ${command.before}`,
      );
    }
  }

  private async changeAfterClose(): Promise<void> {
    const { original, change } = this.drawer.withChanges();
    await this.pay([original]);
    await this.close();
    for (let left = 3; left > 0; left -= 1) await this.pay([change()]);
  }

  private async pay(commands: readonly Command[]): Promise<void> {
    const ids = commands.flatMap((command) => ('id' in command ? [command.id] : []));
    // A transaction fails as a whole, so one late transfer is enough.
    if (commands.some((command) => effectiveTimeOf(command) < this.closedBefore)) this.tooLate.push(...ids);
    const outcomes = await this.submit(commands);
    this.made.push(...ids.filter((_, i) => outcomes[i]?.result === ResultCode.OK));
  }

  /** Resolves to no outcomes if there was no response, or if the commands did not reach a log. */
  private async submit(commands: readonly Command[], attempts = MAX_ATTEMPTS): Promise<readonly OutcomeRow[]> {
    const { drawer, random, sim } = this;
    for (let left = attempts; left > 0; left -= 1) {
      const node = drawer.flows.pick(sim.nodes.filter(({ duty }) => duty !== 'spare'));
      const timeoutMs = 20 + random.below(MAX_DEADLINE_MS);
      const attempt = await sim.requests.attempt(node, timeoutMs + 50, ({ service }) =>
        submitCommands(service.ledger, commands, { subject: '', timeoutMs }),
      );
      if (attempt.kind === 'answer') {
        const { outcomes } = attempt.value;
        const rows = outcomes.every(isRow) ? outcomes : [];
        drawer.now = Math.max(drawer.now, ...rows.map(({ timestamp }) => timestamp));
        sim.trace.add('books', `${commands[0]!.kind}: ${rows.map(({ result }) => resultName(result)).join(' ')}`);
        return rows;
      }
      await sim.time.sleep(random.below(150 * MILLISECOND));
    }
    return [];
  }

  private partitions(): LedgerReader[] {
    return this.sim.groups.map(({ committed }) => committed.newestState());
  }
}

function effectiveTimeOf(command: Command): number {
  if (command.kind === 'split') return command.request?.effectiveTime ?? Infinity;
  return ('effectiveTime' in command ? command.effectiveTime : undefined) ?? Infinity;
}
