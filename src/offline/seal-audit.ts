/** Recomputes the seals of closed periods from the transfers that the replay has stored, without the projection. */
import { type LedgerMachine } from '../group/ledger-machine';
import { type ClosedPeriod } from '../ledger/accounting/accounting-table';
import { type PeriodMovements } from '../ledger/accounting/period-movements';
import { isReservedName } from '../placement/account-placement';
import { compareNames, isSameSeal, SealTree } from '../proof/period-seal';
import { type OnFinding } from './finding';

interface PartitionBooks {
  readonly movements: ReadonlyMap<string, PeriodMovements>;
  /** Whether a cross-partition transfer is in flight. Such a transfer may belong to a closed period. */
  readonly isSettling: boolean;
}

export class SealAudit {
  private periods: readonly (readonly [ledger: string, periods: readonly ClosedPeriod[]])[] = [];
  private readonly partitions = new Map<number, PartitionBooks>();

  /** Collects the closed periods and the movements from a group's final state. */
  add(group: number, machine: Pick<LedgerMachine, 'reader' | 'periodMovements'>): void {
    const { reader } = machine;
    if (group === 0) this.periods = reader.ledgers().map(({ code }) => [code, reader.books(code).periods]);
    const isSettling =
      reader.oldestCrossTransfer() !== undefined || reader.incomingTransfers().some(({ status }) => status === 'held');
    this.partitions.set(group, { movements: machine.periodMovements(), isSettling });
  }

  check(file: string, partitionCount: number, report: OnFinding): void {
    const partitions = Array.from({ length: partitionCount }, (_, group) => this.partitions.get(group));
    for (const [ledger, periods] of this.periods) {
      const balances = new Map<string, bigint>();
      for (const [i, period] of periods.entries()) {
        const parts = partitions.map((partition) => partition?.movements.get(ledger)?.[i]);
        for (const [name, change] of parts.flatMap((part) => [...(part ?? [])])) {
          if (partitionCount === 1 || !isReservedName(name)) balances.set(name, (balances.get(name) ?? 0n) + change);
        }
        if (!period.seal || isSameSeal(sealOf(period, balances), period.seal)) continue;
        const sealDescription = `The seal of the ledger ${ledger} before ${new Date(period.before / 1000).toISOString()}`;
        // This node may have received the seal before it received the last transfers of another partition.
        const mayBeBehind = parts.includes(undefined) || partitions.some((partition) => partition?.isSettling);
        const description = mayBeBehind
          ? `${sealDescription} was not confirmed, because this node lacks a partition or has unfinished transfers between partitions.`
          : `${sealDescription} does not match the closing balances that follow from the log.`;
        report({ kind: mayBeBehind ? 'note' : 'damage', file, position: 0, what: description });
      }
    }
  }
}

function sealOf(period: ClosedPeriod, balances: ReadonlyMap<string, bigint>): SealTree['seal'] {
  const tree = new SealTree(period);
  for (const [name, balance] of [...balances].sort(([a], [b]) => compareNames(a, b))) tree.add(name, balance);
  return tree.seal;
}
