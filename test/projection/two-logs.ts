import { type Command, type TransferCommand } from '../../src/ledger/codecs/command-codec';
import { decodeOutcomeRow, type OutcomeRow } from '../../src/ledger/records/outcome-row';
import { ResultCode } from '../../src/ledger/commands/result-codes';
import { History } from './history';

export const NOTHING = Buffer.alloc(0);

export function transfer(id: string, from: string, to: string, amount: string): TransferCommand {
  return {
    kind: 'transfer',
    id: { kind: 'text', text: id },
    debit: { name: from },
    credit: { name: to },
    amount: { text: amount },
    ledger: 'USD',
    code: 7,
    userData: 0n,
    metadata: NOTHING,
    flags: 0,
  };
}

/** The logs of two partitions under rules version 4. integration/request-times.test.ts covers the newest rules. */
export class TwoLogs {
  readonly logs = [new History(0), new History(1)] as const;

  constructor() {
    for (const [partition, log] of this.logs.entries()) {
      log.switchRules(4);
      log.appendCommands(
        {
          kind: 'create_ledger',
          code: 'USD',
          scale: 2,
          autoOpen: true,
          rounding: 0,
          defaultMinBalance: undefined,
          defaultMaxBalance: 10_000n,
        },
        ...[`filler-${partition}`, `filler-${partition}-2`].map((name) => opening(name)),
      );
    }
  }

  /**
   * Starts a transfer from Alice in partition 0 to Bob in partition 1, and returns the offset that identifies it.
   * @param settles false if the payee's side has to wait for other transfers, as in a transaction
   */
  begin(
    id: string,
    amount: string,
    { flags = 0, settles = true } = {},
  ): { readonly start: number; readonly reserved: OutcomeRow } {
    const [payer, payee] = this.logs;
    const command = { ...transfer(id, 'Alice', 'Bob', amount), flags };
    payer.appendSigned(['key:shop', [{ kind: 'start_crossing', transfer: command, from: 0, to: 1 }]]);
    const { offset: begun, amount: moved } = lastOutcome(payer);
    payee.appendCommands({
      kind: 'reserve_crossing',
      from: 0,
      start: begun,
      oldest: 0,
      to: 1,
      transfer: command,
      ledger: 'USD',
      scale: 2,
      amount: moved,
      subject: 'key:shop',
      settles,
    });
    return { start: begun, reserved: lastOutcome(payee) };
  }

  end(start: number, result: ResultCode, { settles = true, countsOnce = false } = {}): void {
    const [payer, payee] = this.logs;
    payer.appendCommands({ kind: 'decide_crossing', start, result, finishes: settles, countsOnce });
    if (settles) return;
    payee.appendCommands({
      kind: 'settle_crossing',
      from: 0,
      start,
      oldest: 0,
      posts: result === ResultCode.OK,
      countsOnce,
    });
    payer.appendCommands({ kind: 'finish_crossings', starts: [start] });
  }
}

function opening(name: string): Command {
  return {
    kind: 'open_account',
    name,
    ledger: 'USD',
    min: { kind: 'none' },
    max: { kind: 'none' },
    userData: 0n,
    metadata: NOTHING,
  };
}

export function lastOutcome(log: History): OutcomeRow {
  return decodeOutcomeRow(log.batches.at(-1)?.outcomes ?? NOTHING);
}
