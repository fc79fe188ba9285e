import type { Command } from '../../src/ledger/codecs/command-codec';
import type { TransferId } from '../../src/ledger/commands/identifiers';
import { decodeOutcomeRow, OUTCOME_ROW_BYTES } from '../../src/ledger/records/outcome-row';
import { ResultCode } from '../../src/ledger/commands/result-codes';
import { timeZoneOf } from '../../src/text/time-zones';
import { ACCOUNTS, ControlDrawer } from '../ledger/controls/control-drawer';
import type { SeededRandom } from '../support/seeded-random';
import { FORCED_LEDGER } from './money-checks';
import { EPOCH_MICROS } from './process-life';
import type { SimClient } from './sim-client';
import type { Simulation } from './simulation';
import { MILLISECOND } from './virtual-time';
import { CONTROLS_VERSION } from '../../src/ledger/commands/versions';

/** Holds expire within about two seconds. */
const STEP_MS = 100;
/** Most posts, voids and reversals refer to one of this many recent transfers. The others may need a row on disk. */
const RECENT = 5;

/** A client that uses the controls in a ledger of its own. The model of the rules checks each of its outcomes. */
export class ControlsClient {
  private readonly random: SeededRandom;
  private readonly drawer: ControlDrawer;
  private readonly made: TransferId[] = [];

  constructor(
    private readonly sim: Simulation,
    private readonly writer: SimClient,
  ) {
    const zones = ['Europe/Berlin', 'UTC'].map((name) => timeZoneOf(name, EPOCH_MICROS / MILLISECOND)!);
    this.random = sim.random('controls');
    this.drawer = new ControlDrawer(this.random, zones, STEP_MS);
    for (const name of ACCOUNTS) sim.history.apart.add(name);
  }

  /** Runs until `stopped` returns true, and finishes the operation in progress. */
  async run(stopped: () => boolean): Promise<void> {
    const { committed, time } = this.sim;
    let isPrepared = false;
    while (!stopped()) {
      await time.sleep(this.random.below(60 * MILLISECOND));
      this.drawer.rulesVersion = committed.newestState().rulesVersion();
      if (this.drawer.rulesVersion < CONTROLS_VERSION) continue;
      const commands: Command[] = isPrepared ? this.draw() : this.drawer.setup().map(inOwnLedger);
      const answer = await this.writer.write(commands, () => undefined);
      if (!answer) continue;
      isPrepared = true;
      for (const [i, command] of commands.entries()) {
        const { result } = decodeOutcomeRow(answer.outcomes, i * OUTCOME_ROW_BYTES);
        if ('id' in command && result === ResultCode.OK) this.made.push(command.id);
      }
    }
  }

  private draw(): Command[] {
    const { drawer, made, random } = this;
    const dice = random.next();
    if (dice < 0.3 || made.length === 0) return [drawer.transfer()];
    if (dice < 0.55) return drawer.send();
    if (dice < 0.68) return [drawer.update()];
    if (dice < 0.7) return [inOwnLedger(drawer.chart())];
    const target = drawer.flows.pick(random.chance(0.8) ? made.slice(-RECENT) : made);
    return dice < 0.92 ? [drawer.change(target)] : drawer.transaction(target);
  }
}

function inOwnLedger(command: Command): Command {
  if (command.kind === 'create_ledger') return { ...command, code: FORCED_LEDGER };
  return 'ledger' in command ? { ...command, ledger: FORCED_LEDGER } : command;
}
