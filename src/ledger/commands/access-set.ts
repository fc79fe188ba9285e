/** The accounts and ids that a command reads or changes. Routing, locks and record filters are derived from them. */
import {
  type AccountRef,
  type AmountSpec,
  type OpenAccountCommand,
  type ReferringCommand,
  type TransferCommand,
  type TransferControls,
  type UpdateAccountCommand,
} from './commands';
import { type Condition } from './conditions';
import { type TransferId } from './identifiers';
import { type Send, type SplitCommand } from './split-command';

/** How the result of a request depends on an account. The values are flags. */
export const Use = {
  /** The request changes the balance without a check, as the post of a hold does. */
  UNCHECKED: 0,
  /** The request checks the minimum balance and the spending limits, if there are any. */
  DEBIT: 1,
  /** The request checks the maximum balance, if there is one. */
  CREDIT: 2,
  /** The request reads the exact balance, or changes the account's settings. */
  EXCLUSIVE: 4,
} as const;

export interface AccountAccess {
  readonly account: AccountRef;
  readonly use: number;
  /** The most that a debit takes, if the command states it. */
  readonly amount?: AmountSpec | undefined;
}

/** A stored transfer that a request refers to, and how the request uses that transfer's accounts. */
export interface ReferenceAccess {
  readonly id: TransferId;
  readonly payerUse: number;
  readonly payeeUse: number;
  /** For a forced post that names both accounts: the ones that it uses if the hold is unknown. */
  readonly parties?: readonly [AccountRef, AccountRef] | undefined;
  /** The account whose maximum balance the request checks, if any, and the most that the account receives. */
  readonly credited?: 'debit' | 'credit' | undefined;
  readonly amount?: AmountSpec | undefined;
}

/** A check whose result depends on the amounts that are on hold for an account. */
export interface CreditCheck {
  readonly account: AccountRef;
  /** For a check of the maximum balance: the most that the account receives, if the command states it. */
  readonly amount?: AmountSpec | undefined;
  /** Set if the holds matter even if the account has no maximum. */
  readonly isExact?: true;
}

/** Below this many minor units, amounts cannot add up to the limit of 38 digits while requests overlap. */
export const LARGE_AMOUNT = 10n ** 30n;
const LARGE_DECIMAL = /^\d{13}/;

/** Whether an amount may reach LARGE_AMOUNT at some scale. */
export function mayBeLarge(amount: AmountSpec): boolean {
  return 'minor' in amount ? amount.minor >= LARGE_AMOUNT : LARGE_DECIMAL.test(amount.text);
}

export class AccessSet {
  readonly accounts: AccountAccess[] = [];
  /** The ids of the transfers that the request may store. */
  readonly ids: TransferId[] = [];
  transaction: TransferId | undefined;
  readonly references: ReferenceAccess[] = [];
  readonly creditChecks: CreditCheck[] = [];
  /** If one of these accounts is a grant or has grants, the request also reads the owner and all grants in its list. */
  readonly families: AccountRef[] = [];
  /** Whether the request changes the rules for every account of a ledger. */
  isGlobal = false;
  /** Whether an amount may reach LARGE_AMOUNT at some scale. */
  hasLargeAmount = false;

  addAccount(account: AccountRef | undefined, use: number, amount?: AmountSpec): void {
    if (account) this.accounts.push({ account, use, amount });
  }

  addTransfer(command: TransferCommand | ReferringCommand): void {
    const { debit, credit, amount } = command;
    this.ids.push(command.id);
    this.transaction = command.group?.id;
    this.noteAmount(amount);
    if (command.kind === 'refer') this.addChange(command, command, command.to, amount);
    else {
      this.addAccount(debit, command.returnBalances ? Use.EXCLUSIVE : Use.DEBIT, amount);
      this.addAccount(credit, command.returnBalances ? Use.EXCLUSIVE : Use.CREDIT);
      this.creditChecks.push({ account: command.credit, amount });
    }
    this.addConditions(command.conditions ?? []);
  }

  addSplit({ id, request }: SplitCommand): void {
    this.ids.push(id);
    if (request === undefined) return;
    const { order } = request;
    const amount = request.amount === undefined ? undefined : { text: request.amount };
    this.transaction = request.id;
    this.noteAmount(amount);
    if (order.action === 'send') this.addSend(order, request, amount);
    else {
      if (order.isSingle) this.ids.push(request.id);
      for (const { id: target, debit, credit } of order.targets)
        this.addChange({ action: order.action, debit: { name: debit }, credit: { name: credit } }, request, target);
      for (const hold of [...(order.openHolds ?? []), ...(order.listedHolds ?? [])]) this.addReference('post', hold.id);
      for (const { credit } of order.listedHolds ?? []) if (credit) this.addAccount({ name: credit }, Use.UNCHECKED);
    }
    for (const { grant, owner } of order.covers ?? [])
      for (const name of [grant, owner]) this.addAccount({ name }, Use.EXCLUSIVE);
    if (request.returnBalances && order.action !== 'send')
      for (const name of new Set(order.targets.flatMap(({ debit, credit }) => [debit, credit])))
        this.families.push({ name });
    this.addConditions(request.conditions);
  }

  /** Opening or reopening a grant changes its owner's list, which depends on the state of the other grants. */
  addOpening({ name, grant }: OpenAccountCommand): void {
    this.addAccount({ name }, Use.EXCLUSIVE);
    if (grant === undefined) return;
    this.addAccount({ name: grant.owner }, Use.EXCLUSIVE);
    this.families.push({ name: grant.owner });
  }

  addUpdate({ account, closed, max }: UpdateAccountCommand): void {
    this.addAccount(account, Use.EXCLUSIVE);
    if (closed === false) this.families.push(account);
    if (max && max.kind !== 'none') this.creditChecks.push({ account, isExact: true });
  }

  addReference(action: keyof typeof REFERENCE_USES, id: TransferId): void {
    const [payerUse, payeeUse] = REFERENCE_USES[action];
    this.references.push({ id, payerUse, payeeUse });
  }

  private addSend(send: Send, { returnBalances }: TransferControls, amount: AmountSpec | undefined): void {
    for (const { id, debit, credit } of send.settles?.targets ?? [])
      this.addChange({ action: 'post', debit: { name: debit }, credit: { name: credit } }, { returnBalances }, id);
    for (const { account: name, max, keep, grants, isListed } of send.sources) {
      const most = amount ?? (max === undefined ? undefined : { text: max });
      const isExact = returnBalances === true || (keep ?? grants ?? isListed) !== undefined;
      this.noteAmount(most);
      this.addAccount({ name }, isExact ? Use.EXCLUSIVE : Use.DEBIT, most);
    }
    for (const { account: name, upTo } of send.destinations) {
      const account = { name };
      this.addAccount(account, returnBalances || upTo !== undefined ? Use.EXCLUSIVE : Use.CREDIT);
      this.creditChecks.push(upTo === undefined ? { account, amount } : { account, amount, isExact: true });
      // An unlimited source can pay this much, even if the send states no amount.
      if (upTo !== undefined) this.noteAmount({ text: upTo });
    }
  }

  private addChange(
    { action, debit, credit }: Pick<ReferringCommand, 'action' | 'debit' | 'credit'>,
    controls: TransferControls,
    id: TransferId,
    amount?: AmountSpec,
  ): void {
    const [payerUse, payeeUse] = REFERENCE_USES[accessOfAction(action, controls)];
    const parties = action === 'post' && controls.force && debit && credit ? ([debit, credit] as const) : undefined;
    const credited = action === 'reverse' ? 'debit' : action === 'adjust' ? 'credit' : undefined;
    this.references.push({ id, payerUse, payeeUse, parties, credited, amount });
    // These accounts are only compared with those of the referenced transfer.
    this.addAccount(debit, Use.UNCHECKED);
    this.addAccount(credit, Use.UNCHECKED);
  }

  private addConditions(conditions: readonly Condition[]): void {
    for (const { account: name, test } of conditions) {
      this.addAccount({ name }, Use.EXCLUSIVE);
      if (test === 'version') this.creditChecks.push({ account: { name }, isExact: true });
    }
  }

  private noteAmount(amount: AmountSpec | undefined): void {
    if (amount) this.hasLargeAmount ||= mayBeLarge(amount);
  }
}

const REFERENCE_USES = {
  post: [Use.UNCHECKED, Use.UNCHECKED],
  void: [Use.UNCHECKED, Use.UNCHECKED],
  label: [Use.UNCHECKED, Use.UNCHECKED],
  adjust: [Use.DEBIT, Use.CREDIT],
  reverse: [Use.CREDIT, Use.DEBIT],
  read: [Use.EXCLUSIVE, Use.EXCLUSIVE],
} as const;

/** Like an adjustment, a forced post may take more than is on hold. */
function accessOfAction(
  action: ReferringCommand['action'],
  { force, returnBalances }: TransferControls,
): keyof typeof REFERENCE_USES {
  if (returnBalances) return 'read';
  return force && action === 'post' ? 'adjust' : action;
}

/** Returns the ids that a request uses or refers to. */
export function allIdsOf({ ids, references, transaction }: AccessSet): TransferId[] {
  return ids.concat(
    references.map(({ id }) => id),
    transaction ?? [],
  );
}
