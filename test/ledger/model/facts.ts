/** The model's state, as plain objects that can be copied as a whole. */
import {
  type AccountRef,
  type AmountSpec,
  type ReferringCommand,
  type TransferCommand,
} from '../../../src/ledger/codecs/command-codec';
import { type ChartDefinition } from '../../../src/ledger/accounting/chart';
import { formatId, type TransferId } from '../../../src/ledger/commands/identifiers';
import { SideBit, TransferFlag } from '../../../src/ledger/codecs/transfer-fields';
import { type Condition } from '../../../src/ledger/commands/conditions';
import { type GrantTerms } from '../../../src/ledger/grants/grant-terms';
import { type Labels } from '../../../src/ledger/labels/labels';
import { type SpendingLimit } from '../../../src/ledger/spending/spending-limits';

export type Effect = 'none' | 'held' | 'posted' | 'posted_part' | 'released';

export interface ModelOutcome {
  result: string;
  replayed: boolean;
  /** The amount that was moved, held or released. */
  amount: bigint;
  effect: Effect;
  /** Number of the hold, or 0 if there is none. */
  hold: number;
  offset: number;
  time: number;
}

export interface ModelLedger {
  code: string;
  scale: number;
  autoOpen: boolean;
  halfUp: boolean;
  min: bigint | undefined;
  max: bigint | undefined;
  offset: number;
  time: number;
  chart: ChartDefinition | undefined;
  /** Oldest first. */
  closes: ModelClose[];
  /** The zone that it was created with, and the last one that was set. */
  firstZone: string | undefined;
  zone: string | undefined;
  /** Whether rules version 6 is active. */
  hasRules6: boolean;
  hasRules7: boolean;
  hasRules9: boolean;
  hasRules10: boolean;
}

export interface ModelClose {
  before: number;
  /** The chart and the closing balances at the time of the close. */
  chart: ChartDefinition | undefined;
  balances: [string, bigint][];
  /** The root of the seal, once there is one. */
  root: string | undefined;
}

/** A change of a payment, and the periods that it counts in. */
export interface ModelDebit {
  readonly payment: string;
  readonly amount: bigint;
  readonly periods: readonly string[];
}

export interface ModelAccount {
  name: string;
  ledger: ModelLedger;
  min: bigint | undefined;
  max: bigint | undefined;
  debits: bigint;
  credits: bigint;
  debitsHeld: bigint;
  creditsHeld: bigint;
  /** Number of changes of the balance. */
  version: number;
  closed: boolean;
  frozen?: string | undefined;
  freezeLocked?: boolean | undefined;
  limitsLocked?: boolean | undefined;
  /** Undefined if the chart applies. */
  spendingLimits?: readonly SpendingLimit[] | undefined;
  spent?: readonly ModelDebit[];
  grant?: GrantTerms | undefined;
  userData: bigint;
  metadata: string;
  imported: number;
  offset: number;
  time: number;
}

/** The fields of a transfer of any kind, as values that can be compared and copied. */
export interface Content {
  id: string;
  kind: 'plain' | 'pending' | 'post' | 'void' | 'adjust' | 'reverse';
  balancing: boolean;
  keepRest: boolean;
  force: boolean;
  /** Whether the limits and freezes of each side are ignored. */
  forces: { debit: boolean; credit: boolean };
  transaction: string | undefined;
  /** Whether a split has already chosen the payer. A retry need not repeat this. */
  isLeg?: boolean | undefined;
  isUnplanned?: boolean | undefined;
  /** Set if a grant pays in a send with grants: whether the limits of its owner are ignored. */
  forcesOwner: boolean | undefined;
  /** As first sent, in the order of their keys. */
  labels: [string, string][];
  conditions: readonly Condition[];
  to: string;
  debit: AccountRef | undefined;
  credit: AccountRef | undefined;
  amount: AmountSpec | undefined;
  ledger: string;
  code: number;
  userData: bigint;
  metadata: string;
  timeoutMs: number;
  effective: number;
  imported: number;
}

export interface StoredTransfer {
  outcome: ModelOutcome;
  content: Content;
  debit: ModelAccount | undefined;
  credit: ModelAccount | undefined;
  /** Undefined if the ledger was not known. */
  ledger: ModelLedger | undefined;
  /**
   * The requested amount in minor units. Undefined if the transfer was refused before its ledger was known, or if it is
   * a refused change to a hold that gave no amount.
   */
  minor: bigint | undefined;
  /** The amount that the transfer moved. */
  moved: bigint;
  /** The part of the moved amount that has been reversed. */
  reversed: bigint;
  /** The current labels. */
  labels: Labels;
}

export interface ModelHold {
  /** Numbered from 1 in order of creation. */
  number: number;
  transfer: string;
  payment: string;
  /** Set if the hold counts against the spending limits of its grant's owner. */
  ownersPayment?: { owner: ModelAccount; payment: string } | undefined;
  amount: bigint;
  debit: ModelAccount;
  credit: ModelAccount;
  /** Infinity: never. */
  expiresAt: number;
  status: 'pending' | 'posted' | 'voided' | 'expired';
  /** Whether a post without `keep_rest` has ended the hold, or any post has followed its end. */
  isSettled: boolean;
  /** Whether a post with `keep_rest`, or a partial void of its transaction, has ended the hold. */
  isUsedUp?: boolean;
  /** Whether a request for its whole transaction has voided the hold, under rules version 7. */
  isVoidedWithAll?: boolean;
  /** The id of the transfer that ended the hold under rules version 7, unless its request was for the whole transaction. */
  endedAloneBy?: string;
  /** The same for its first post without `keep_rest`, if that followed the end. */
  postedAloneBy?: string;
  /** Whether any post lacked `keep_rest`, or ended the hold under older rules. */
  hasFinalPost?: boolean;
  /** What posts have moved under rules version 7 while the hold stayed open, and after its end. */
  captured?: bigint;
  capturedLate?: bigint;
}

export interface ModelTransaction {
  content: string;
  outcomes: ModelOutcome[];
}

/** The fields in which the transfers of a split differ. */
export type Leg =
  | Pick<TransferCommand, 'kind' | 'debit' | 'credit' | 'amount' | 'flags' | 'timeoutMs'>
  | Pick<ReferringCommand, 'kind' | 'action' | 'to' | 'debit' | 'credit' | 'amount' | 'keepRest'>;

/** What the model adds to the leg of a grant in a send with grants; see `Content.forcesOwner`. */
export interface OwnersLeg {
  forcesOwner?: boolean | undefined;
}

export interface ModelSplit {
  request: string;
  labels: string;
  /** The transfers that it became, or its one outcome if there are none. */
  result: readonly (TransferCommand | ReferringCommand)[] | ModelOutcome;
}

export interface Facts {
  ledgers: Map<string, ModelLedger>;
  /** In order of opening. The account at index n has handle n + 1. */
  accounts: ModelAccount[];
  transfers: Map<string, StoredTransfer>;
  /** In order of creation. The hold at index n has number n + 1. */
  holds: ModelHold[];
  /** Holds by the id of the transfer that created them. */
  holdOf: Map<string, ModelHold>;
  groups: Map<string, ModelTransaction>;
  /** Sends, and posts, voids and reversals of whole transactions, by their id. */
  splits: Map<string, ModelSplit>;
}

export const BURNS = new Set([
  'debit_account_not_found',
  'credit_account_not_found',
  'debit_account_closed',
  'credit_account_closed',
  'insufficient_funds',
  'exceeds_max_balance',
  'condition_failed',
  'debit_account_frozen',
  'credit_account_frozen',
  'spending_limit_exceeded',
]);

export function keyOf(id: TransferId): string {
  return `${id.kind}:${formatId(id)}`;
}

export function contentOf(command: TransferCommand | ReferringCommand): Content {
  const isTransfer = command.kind === 'transfer';
  const flags = isTransfer ? command.flags : 0;
  const plain = (flags & TransferFlag.PENDING) === 0 ? 'plain' : 'pending';
  const { debit, credit, amount, ledger, code, userData } = command;
  const forces = (side: number): boolean => command.force === true && ((command.unforcedSides ?? 0) & side) === 0;
  return {
    id: keyOf(command.id),
    kind: isTransfer ? plain : command.action,
    balancing: (flags & TransferFlag.BALANCING) !== 0,
    to: isTransfer ? '' : keyOf(command.to),
    debit,
    credit,
    amount,
    ledger,
    code,
    userData,
    metadata: command.metadata.toString('hex'),
    timeoutMs: command.timeoutMs ?? 0,
    keepRest: !isTransfer && command.keepRest === true,
    force: command.force === true,
    forces: { debit: forces(SideBit.debit), credit: forces(SideBit.credit) },
    transaction: command.group && keyOf(command.group.id),
    isLeg: command.isLeg,
    isUnplanned: isTransfer ? undefined : command.isUnplanned,
    forcesOwner: (command as OwnersLeg).forcesOwner,
    labels: sortedLabels(command.labels),
    conditions: command.conditions ?? [],
    effective: command.effectiveTime ?? 0,
    imported: command.importedTime ?? 0,
  };
}

export function sortedLabels(labels: Labels = {}): [string, string][] {
  return Object.entries(labels).sort(([a], [b]) => (a < b ? -1 : 1));
}

export function textOf(value: unknown): string {
  return JSON.stringify(value, (_, part: unknown) => (typeof part === 'bigint' ? `${part}n` : part));
}
