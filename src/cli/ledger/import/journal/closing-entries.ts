/** Stops a journal at a closing entry of the old program, which would make the profit of its year zero. */
import { type LedgerClient } from '../../../../client';
import { MAX_SCALE } from '../../../../ledger/commands/amounts';
import { parseMinorUnits } from '../../../../projection/history/number-parsing';
import { CLOSE_CAUSES } from '../../../../proto/close-causes';
import {
  closingEntriesAmong,
  type EquityFlow,
  type ProfitSums,
  type ProfitType,
} from '../../../../service/accounting/closing-rule';
import { CommandRefusedError } from '../../terminal';
import { balancesOf, ifReadable, readChart } from '../account-lookup';
import { type RowResult, type RowSink } from '../row-sender';

interface PlannedProfit {
  readonly typeOf: (account: string) => string | undefined;
  /** The debits and credits of each type, by effective time. */
  readonly postings: Record<ProfitType, Map<number, { debits: bigint; credits: bigint }>>;
  readonly flows: Map<number, { -readonly [Key in keyof EquityFlow]: EquityFlow[Key] }>;
}

const minor = (amount: string | undefined): bigint => parseMinorUnits(amount || '0', MAX_SCALE);

export class ClosingEntries {
  private readonly ledgers = new Map<string, PlannedProfit>();

  constructor(private readonly client: LedgerClient<'return'>) {}

  /** Notes the new transfers of a dry run. */
  watch(next: RowSink): RowSink {
    const submit: RowSink['submit'] = async (units, isWholeInput) => {
      const results = await next.submit(units, isWholeInput);
      const rows = results.filter(({ result, replayed }) => result === 'ok' && !replayed).map(({ row }) => row);
      const payers = rows.flatMap(({ transfer }) =>
        transfer && !transfer.ledger ? (transfer.debitAccount ?? []) : [],
      );
      const balances = await ifReadable(balancesOf(this.client, [...new Set(payers)]));
      for (const row of rows) {
        const code = row.transfer?.ledger || balances?.get(row.transfer?.debitAccount ?? '')?.ledger;
        if (code) add(this.ledgers.get(code) ?? (await this.load(code)), row);
      }
      return results;
    };
    return { submit };
  }

  /** A caller that may not read the chart or the reports is stopped only later, by the close. */
  async throwIfAny(): Promise<void> {
    for (const [code, planned] of this.ledgers) {
      if (planned.flows.size === 0) continue;
      const zone = (await ifReadable(this.client.accounting.ledgers()))?.find((one) => one.code === code)?.timeZone;
      const flows = [...planned.flows.values()];
      const found = closingEntriesAmong(flows, zone ?? 'UTC', (from, to) => this.sums(code, planned, from, to));
      const ids = (await ifReadable(found))?.map(({ id }) => id) ?? [];
      if (ids.length === 0) continue;
      throw new CommandRefusedError(
        'file_has_mistakes',
        `import: the closing entry ${ids.join(', ')} empties the income accounts into equity, so the year's profit would be zero. ` +
          'Nothing was done. Reports compute retained earnings themselves, so leave it out with --skip COLUMN=ID, or import it ' +
          'with --accept closing_entries',
      );
    }
  }

  private async load(code: string): Promise<PlannedProfit> {
    const typeOf = (await readChart(this.client, code)) ?? (() => undefined);
    const planned: PlannedProfit = { typeOf, postings: { income: new Map(), expense: new Map() }, flows: new Map() };
    this.ledgers.set(code, planned);
    return planned;
  }

  /** Adds what the file brings to what the ledger has. */
  private async sums(code: string, { postings }: PlannedProfit, from: number, to: number): Promise<ProfitSums> {
    const { types } = await this.client.accounting.incomeStatement(code, { from, to, depth: 1, accept: CLOSE_CAUSES });
    const sumOf = (type: ProfitType): ProfitSums[ProfitType] => {
      const booked = types.find((row) => row.type === type);
      const sum = { opening: minor(booked?.opening), debits: minor(booked?.debits), credits: minor(booked?.credits) };
      for (const [time, { debits, credits }] of postings[type]) {
        if (time < from) sum.opening += credits - debits;
        else if (time < to) [sum.debits, sum.credits] = [sum.debits + debits, sum.credits + credits];
      }
      return sum;
    };
    return { income: sumOf('income'), expense: sumOf('expense') };
  }
}

function add({ typeOf, postings, flows }: PlannedProfit, { transfer, transaction: id = '' }: RowResult['row']): void {
  const time = transfer?.effectiveTime;
  if (!time) return;
  const [payer, payee] = [typeOf(transfer.debitAccount ?? ''), typeOf(transfer.creditAccount ?? '')];
  for (const [side, type, other] of [
    ['debits', payer, payee],
    ['credits', payee, payer],
  ] as const) {
    if (type !== 'income' && type !== 'expense') continue;
    const amount = minor(transfer.amount);
    postings[type].getOrInsert(time, { debits: 0n, credits: 0n })[side] += amount;
    if (other !== 'equity') continue;
    const isTaken = (type === 'income') === (side === 'debits');
    flows.getOrInsert(time, { time, id, income: 0n, expense: 0n })[type] += isTaken ? amount : -amount;
  }
}
