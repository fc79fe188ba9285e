import { type Answer } from '../../support/service-calls';
import { newPartitions, type RaceOptions } from './race';
import { FIRST_TIME } from './race-plan';
import { World } from './world';

/** Makes one call at a time, in two ledgers of whole units. */
export class Till {
  private constructor(readonly world: World) {}

  static async open(options: RaceOptions): Promise<Till> {
    const till = new Till(new World(newPartitions(options), FIRST_TIME));
    await till.call('CreateLedgers', { ledgers: ['L', 'M'].map((code) => ({ code, scale: 0 })) });
    return till;
  }

  async call(method: string, request: object = {}): Promise<Answer> {
    return (await this.world.run(this.world.answers([{ method, request }])))[0];
  }

  async openAccounts(names: readonly string[], fields: object = {}): Promise<void> {
    const accounts = names.map((name) => ({ name, ledger: 'L', no_min_balance: true, ...fields }));
    await this.call('OpenAccounts', { accounts });
  }

  async balances(names: readonly string[], field = 'posted'): Promise<number[]> {
    const calls = names.map((name) => ({ method: 'GetAccount', request: { name } }));
    return (await this.world.run(this.world.answers(calls))).map(({ balance }) => Number(balance[field]));
  }
}
