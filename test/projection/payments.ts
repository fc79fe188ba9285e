import { type TransferCommand } from '../../src/ledger/codecs/command-codec';
import { History } from './history';
import { account, ledger, uuid } from './random-history';

/** A log in which the account `bank` pays the given accounts, whose handles start at 2. */
export class Payments extends History {
  private ids = 0;

  constructor(names: readonly string[]) {
    super();
    this.switchRules();
    this.appendCommands(ledger('USD', 2, {}), ...['bank', ...names].map((name) => account(name, 'USD', 'none')));
  }

  /** The first payment moves one cent, and each later one a cent more. */
  payment(to: string, fields: Partial<TransferCommand>): TransferCommand {
    const id = { kind: 'uuid', bytes: uuid(++this.ids) } as const;
    const parties = { debit: { name: 'bank' }, credit: { name: to }, ledger: 'USD' };
    const defaults = { code: 0, userData: 0n, metadata: Buffer.alloc(0), flags: 0 };
    return { kind: 'transfer', id, ...parties, amount: { minor: BigInt(this.ids) }, ...defaults, ...fields };
  }
}
