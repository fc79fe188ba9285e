/** Recomputes the seals of closed periods from the transfers that the replay has stored, without the projection. */
import { type LedgerMachine } from '../group/ledger-machine';
import { type SealPeriodCommand } from '../ledger/accounting/accounting-commands';
import { type ClosedPeriod } from '../ledger/accounting/accounting-table';
import { type PeriodMovements } from '../ledger/accounting/period-movements';
import { formatMinor } from '../ledger/commands/amounts';
import { decodeCommand } from '../ledger/codecs/command-codec';
import { type LedgerView } from '../ledger/reader';
import { chunksIfValid, RecordType } from '../log/chunk';
import { isReservedName } from '../placement/account-placement';
import { compareNames, isSameSeal, SealTree } from '../proof/period-seal';
import { type OnFinding } from './finding';

interface PartitionBooks {
  readonly movements: ReadonlyMap<string, PeriodMovements>;
  /** Whether a cross-partition transfer is in flight. Such a transfer may belong to a closed period. */
  readonly isSettling: boolean;
}

export class SealAudit {
  private periods: readonly (readonly [ledger: LedgerView, periods: readonly ClosedPeriod[]])[] = [];
  private readonly partitions = new Map<number, PartitionBooks>();
  private readonly unappliedSeals: SealPeriodCommand[] = [];

  /** Collects the closed periods and the movements from a group's final state. */
  add(group: number, machine: Pick<LedgerMachine, 'reader' | 'periodMovements'>): void {
    const { reader } = machine;
    if (group === 0) this.periods = reader.ledgers().map((ledger) => [ledger, reader.books(ledger.code).periods]);
    const isSettling =
      reader.oldestCrossTransfer() !== undefined || reader.incomingTransfers().some(({ status }) => status === 'held');
    this.partitions.set(group, { movements: machine.periodMovements(), isSettling });
  }

  /**
   * Collects the seals in an entry that is not known to be committed. Only a later entry proves a commit, and the newest
   * seal is often the last entry of partition 0.
   */
  addUnapplied(group: number, payload: Buffer): void {
    if (group !== 0) return;
    for (const chunk of chunksIfValid(payload)) {
      if (chunk.type !== RecordType.Ledger || chunk.width !== 0) continue;
      for (let i = 0; i < chunk.count; i++) {
        const command = decodeCommand(chunk.record(i));
        if (command?.kind === 'seal_period') this.unappliedSeals.push(command);
      }
    }
  }

  check(file: string, partitionCount: number, report: OnFinding): void {
    const partitions = Array.from({ length: partitionCount }, (_, group) => this.partitions.get(group));
    for (const [{ code: ledger, scale }, periods] of this.periods) {
      const balances = new Map<string, bigint>();
      for (const [i, period] of periods.entries()) {
        const parts = partitions.map((partition) => partition?.movements.get(ledger)?.[i]);
        for (const [name, change] of parts.flatMap((part) => [...(part ?? [])])) {
          if (partitionCount === 1 || !isReservedName(name)) balances.set(name, (balances.get(name) ?? 0n) + change);
        }
        const seal =
          period.seal ?? this.unappliedSeals.find((one) => one.ledger === ledger && one.before === period.before);
        if (!seal) continue;
        const sealDescription = `The seal of the ledger ${ledger} before ${new Date(period.before / 1000).toISOString()}`;
        const sum = seal.totals.reduce((total, part) => total + part, 0n);
        // This is not damage, because older rules allowed such a seal.
        if (sum !== 0n)
          report({ kind: 'note', file, position: 0, what: `${sealDescription} ${imbalanceText(sum, scale)}` });
        if (isSameSeal(sealOf(period, balances), seal)) continue;
        // This node may have received the seal before it received the last transfers of another partition.
        const isElsewhere = parts.includes(undefined);
        const mayBeBehind = isElsewhere || !period.seal || partitions.some((partition) => partition?.isSettling);
        const cause =
          period.seal || isElsewhere
            ? 'this node lacks a partition or has unfinished transfers between partitions'
            : 'it is not known to be committed, and differs from the transfers that are';
        const description = mayBeBehind
          ? `${sealDescription} was not confirmed, because ${cause}.`
          : `${sealDescription} does not match the closing balances that follow from the log.`;
        const finding = { file, position: 0, what: description };
        // No start of this node would bring the partitions that belong to other nodes.
        if (mayBeBehind) report({ kind: 'note', ...finding, ...(!isElsewhere && { isUnchecked: true }) });
        else report({ kind: 'damage', ...finding, isWrongSeal: true });
      }
    }
  }
}

function imbalanceText(sum: bigint, scale: number): string {
  return (
    `does not balance: its closing balances sum to ${formatMinor(sum, scale)} instead of zero. Before rules version 5, ` +
    'a close could fall between the two sides of a transfer between partitions. Current balances are not affected. ' +
    'A seal cannot change, so close a later period to get one that includes both sides.'
  );
}

function sealOf(period: ClosedPeriod, balances: ReadonlyMap<string, bigint>): SealTree['seal'] {
  const tree = new SealTree(period);
  for (const [name, balance] of [...balances].sort(([a], [b]) => compareNames(a, b))) tree.add(name, balance);
  return tree.seal;
}
