/** Copies of a partition's rows as plain data, from which the coordinator builds the state that it evaluates. */
import { decimalText } from '../commands/amounts';
import { type AccountRef, type ReferringCommand, type TransferCommand } from '../commands/commands';
import { type TransferId } from '../commands/identifiers';
import { ResultCode } from '../commands/result-codes';
import { withAttributes } from '../commands/transfer-attributes';
import { actionOf } from '../codecs/transfer-command-codec';
import { IdKind, TransferFlag } from '../codecs/transfer-fields';
import { joinWords, toBigInt64 } from '../codecs/words';
import { ownerOfGrant } from '../grants/stored-grants';
import { decodeLabels } from '../labels/labels-codec';
import { type Sharing, sharingOf } from '../locks/conflicts';
import { ownersPaymentOf } from '../spending/owners-payment';
import { ColdWord, HotWord } from '../tables/account-table';
import { endedUnderOldRules, furtherPostsOf, hasPostAfterEnd, statusOfHold } from '../tables/hold-status';
import { type HoldStatus, type EndScope } from '../tables/hold-table';
import { NoteKind, noteKey } from '../tables/note-table';
import { type PagedRows } from '../containers/paged-rows';
import { type KeyedUsage } from '../tables/spending-table';
import { type Tables } from '../tables/tables';
import { REMOTE_LOCATION_BYTES, RefKind, TransferExtras } from '../tables/transfer-extras';
import { Row, RowFlag } from '../tables/transfer-row';
import { type Decision } from './side-rules';
import { type HeldCredits, heldCreditsOf } from '../locks/held-credits';

export interface AccountCopy extends Sharing {
  readonly handle: number;
  readonly name: string;
  /** The words of the account's two rows. */
  readonly hot: Uint32Array;
  readonly cold: Uint32Array;
  readonly minimum: bigint | undefined;
  readonly maximum: bigint | undefined;
  readonly heldCredits: HeldCredits | undefined;
  readonly metadata: Buffer | undefined;
  /** The encoded notes FIRST_ACCOUNT_LABELS and ACCOUNT_LABELS. */
  readonly firstLabels: Buffer | undefined;
  readonly labels: Buffer | undefined;
  /** The encoded note SPENDING_LIMITS, and the account's own rows of SpendingTable. */
  readonly spendingLimits: Buffer | undefined;
  readonly spending: readonly KeyedUsage[];
  /** The encoded notes GRANT_TERMS and OWNED_GRANTS. */
  readonly grantTerms: Buffer | undefined;
  readonly ownedGrants: Buffer | undefined;
}

export interface TransferCopy extends Decision {
  /** The stored fields, as a command. An account that existed is given by name. */
  readonly command: TransferCommand | ReferringCommand;
  readonly result: ResultCode;
  readonly offset: number;
  readonly time: number;
  /** The encoded labels, if they have been changed. */
  readonly labels: Buffer | undefined;
  readonly hold: HoldCopy | undefined;
  /** See `endedUnderOldRules`. */
  readonly hasOldEnd: boolean;
  /** The total of the reversals that this row records. */
  readonly reversed: bigint;
  /** Where the other side is, if the transfer has two. */
  readonly remote: { readonly partition: number; readonly start: number } | undefined;
}

export interface HoldCopy {
  readonly number: number;
  readonly amount: bigint;
  readonly status: HoldStatus;
  readonly expiresAt: number;
  /** Whether the copied transfer has ended the hold. */
  readonly isResolver: boolean;
  /** `FurtherPosts.count`, if the copied transfer has created the hold. */
  readonly furtherPosts: number;
  /** See `HoldTable.isUsedUp` and `hasPostAfterEnd`. */
  readonly isUsedUp: boolean;
  readonly hasPostAfterEnd: boolean;
  /** See `EndScope` and `FurtherPosts`. */
  readonly endScope: EndScope;
  readonly captured: bigint;
  readonly lateRest?: bigint | undefined;
  readonly isPostedAlone?: boolean | undefined;
  /** The number of the payment in SpendingTable, or 0, and its rows. */
  readonly payment: number;
  readonly spending: readonly KeyedUsage[];
  /** The same for the payment of a grant's owner; see spending/owners-payment.ts. */
  readonly owner?: (Pick<HoldCopy, 'payment' | 'spending'> & { readonly name: string }) | undefined;
}

export function copyAccount(tables: Tables, handle: number, name = tables.accounts.name(handle)): AccountCopy {
  const { accounts, arena, limits, notes } = tables;
  const wordsIn = (rows: PagedRows): Uint32Array =>
    rows.pageOf(handle).slice(rows.startOf(handle), rows.startOf(handle) + rows.wordsPerRow);
  const [limit, metadata, key] = [accounts.limitsOf(handle), accounts.metadataRef(handle), noteKey(handle)];
  const { balanceUses, isLarge, isInFlight } = sharingOf(tables, handle);
  return {
    handle,
    name,
    balanceUses,
    isLarge,
    isInFlight,
    hot: wordsIn(accounts.hot),
    cold: wordsIn(accounts.cold),
    minimum: limits.minimum(limit),
    maximum: limits.maximum(limit),
    heldCredits: heldCreditsOf(tables, handle),
    metadata: metadata === 0 ? undefined : arena.copyOf(metadata),
    firstLabels: notes.find(NoteKind.FIRST_ACCOUNT_LABELS, key),
    labels: notes.find(NoteKind.ACCOUNT_LABELS, key),
    spendingLimits: notes.find(NoteKind.SPENDING_LIMITS, key),
    spending: tables.spending.all(handle, 0),
    grantTerms: notes.find(NoteKind.GRANT_TERMS, key),
    ownedGrants: notes.find(NoteKind.OWNED_GRANTS, key),
  };
}

/** The inverse of `copyAccount`. Returns the new handle. */
export function restoreAccount({ accounts, arena, limits, notes, spending }: Tables, copy: AccountCopy): number {
  const [hot, cold] = [copy.hot.slice(), copy.cold.slice()];
  hot[HotWord.LIMITS] = limits.add(copy.minimum, copy.maximum);
  cold[ColdWord.NAME] = arena.store(Buffer.from(copy.name));
  cold[ColdWord.METADATA] = copy.metadata ? arena.store(copy.metadata) : 0;
  const handle = accounts.addRows(hot, cold);
  if (copy.firstLabels) notes.add(NoteKind.FIRST_ACCOUNT_LABELS, noteKey(handle), copy.firstLabels);
  if (copy.labels) notes.add(NoteKind.ACCOUNT_LABELS, noteKey(handle), copy.labels);
  if (copy.spendingLimits) notes.add(NoteKind.SPENDING_LIMITS, noteKey(handle), copy.spendingLimits);
  if (copy.grantTerms) notes.add(NoteKind.GRANT_TERMS, noteKey(handle), copy.grantTerms);
  if (copy.ownedGrants) notes.add(NoteKind.OWNED_GRANTS, noteKey(handle), copy.ownedGrants);
  for (const usage of copy.spending) spending.set(handle, 0, usage.key, usage);
  return handle;
}

export function copyTransfer(tables: Tables, row: number): TransferCopy {
  const { accounts, holds, notes, reversals, transfers } = tables;
  const extras = transfers.readExtras(row, new TransferExtras());
  const [debit, credit, result] = [transfers.debit(row), transfers.credit(row), transfers.result(row) as ResultCode];
  const [number, amount] = [transfers.hold(row), transfers.amount(row)];
  const payment = number !== 0 && holds.isPending(number) ? holds.payment(number) : 0;
  const posts = number === 0 ? undefined : furtherPostsOf(tables, row);
  const storesMoved =
    result === ResultCode.OK && (transfers.transferFlags(row) & (TransferFlag.BALANCING | TransferFlag.ADJUST)) !== 0;
  return {
    command: storedCommand(tables, row, extras),
    result,
    hasDebit: debit !== 0,
    // A three-step transfer has the in-transit account even if its payee was not found.
    hasCredit: credit !== 0 && result !== ResultCode.CREDIT_ACCOUNT_NOT_FOUND,
    ledger: debit !== 0 && credit !== 0 ? accounts.ledgerOf(debit) : extras.ledgerNumber,
    amount,
    moved: storesMoved ? extras.moved : amount,
    detail: extras.detail,
    offset: transfers.offset(row),
    time: transfers.timestamp(row),
    labels: notes.find(NoteKind.TRANSFER_LABELS, noteKey(row)),
    hold:
      posts === undefined
        ? undefined
        : {
            number,
            amount: holds.amount(number),
            status: statusOfHold(tables, number),
            expiresAt: holds.expiresAt(number),
            isResolver: holds.resolver(number) === row,
            furtherPosts: posts.count,
            captured: posts.captured,
            lateRest: posts.lateRest,
            isPostedAlone: posts.isPostedAlone,
            endScope: holds.endScope(number),
            isUsedUp: holds.isUsedUp(number),
            hasPostAfterEnd: hasPostAfterEnd(tables, number, row),
            payment,
            spending: payment === 0 ? [] : tables.spending.all(debit, payment),
            owner: copyOwnersPayment(tables, number),
          },
    hasOldEnd: endedUnderOldRules(tables, row),
    reversed: reversals.sum(row),
    remote: extras.remoteLocation,
  };
}

function copyOwnersPayment(tables: Tables, hold: number): HoldCopy['owner'] {
  const payment = ownersPaymentOf(tables, hold);
  if (payment === 0) return undefined;
  const owner = ownerOfGrant(tables, tables.holds.debit(hold));
  return { name: tables.accounts.name(owner), payment, spending: tables.spending.all(owner, payment) };
}

function storedCommand(
  { accounts, transfers }: Tables,
  row: number,
  extras: TransferExtras,
): TransferCommand | ReferringCommand {
  const accountOf = (handle: number, kind: number, start: number, length: number): AccountRef | undefined => {
    if (kind === RefKind.NONE) return undefined;
    if (kind === RefKind.IN_ROW) return { name: accounts.name(handle) };
    if (kind === RefKind.HANDLE) return { handle: joinWords(extras.handleAt(start).low, extras.handleAt(start).high) };
    const skipped = kind === RefKind.REMOTE ? REMOTE_LOCATION_BYTES : 0;
    return { name: extras.text(start + skipped, length - skipped) };
  };
  const idOf = (isText: boolean, bytes: Buffer): TransferId =>
    isText ? { kind: 'text', text: bytes.toString() } : { kind: 'uuid', bytes };
  const [at, minor, flags, labels] = [
    transfers.startOf(row),
    transfers.amount(row),
    transfers.transferFlags(row),
    decodeLabels(extras.labels),
  ];
  const isDecimal = (transfers.flags(row) & RowFlag.DECIMAL_AMOUNT) !== 0;
  const fields = withAttributes(
    {
      id:
        extras.textIdLength > 0
          ? idOf(true, extras.bytes(extras.textIdStart, extras.textIdLength))
          : idOf(false, Buffer.from(transfers.pageOf(row).slice(at, at + 4).buffer)),
      debit: accountOf(transfers.debit(row), extras.debitKind, extras.debitStart, extras.debitLength),
      credit: accountOf(transfers.credit(row), extras.creditKind, extras.creditStart, extras.creditLength),
      amount: isDecimal ? { text: decimalText(minor, extras.detail, undefined) } : { minor },
      ledger: extras.text(extras.ledgerStart, extras.ledgerLength),
      code: transfers.wordOf(row, Row.CODE),
      userData: toBigInt64(transfers.wordOf(row, Row.USER_DATA), transfers.wordOf(row, Row.USER_DATA + 1)),
      metadata: extras.bytes(extras.metadataStart, extras.metadataLength),
      timeoutMs: extras.timeout,
      force: extras.isForced || undefined,
      labels: labels?.own,
      inheritedLabels: labels?.inherited,
    },
    (_, i) => extras.attributes.at(i),
  );
  if (extras.referenceKind === IdKind.NONE) return { kind: 'transfer', flags, ...fields } as TransferCommand;
  const to = idOf(extras.referenceKind === IdKind.TEXT, extras.bytes(extras.referenceStart, extras.referenceLength));
  return { kind: 'refer', action: actionOf(flags), to, keepRest: (flags & TransferFlag.KEEP_REST) !== 0, ...fields };
}
