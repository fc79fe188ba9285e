import { NAME_MAX_BYTES, TEXT_ID_MAX_BYTES } from '../commands/identifiers';
import { writeOriginKey } from '../commands/origin-key';
import { ResultCode } from '../commands/result-codes';
import { type DecidedEffect } from '../commands/round-commands';
import { withTextId } from '../codecs/text-id-transfer';
import { decodeTransfer } from '../codecs/transfer-codec';
import { type AccountFields, AmountForm, IdKind, TransferFields, TransferFlag } from '../codecs/transfer-fields';
import { WireReader } from '../codecs/wire';
import { fromBigInt128 } from '../codecs/words';
import { METADATA_MAX_BYTES, isAccountName } from '../rules/account-rules';
import { type ApplyContext } from '../rules/apply-context';
import { type Side, TransferRules } from '../rules/transfer-rules';
import { HoldStatus } from '../tables/hold-table';
import { type RemoteSide } from '../tables/transfer-extras';
import { InTransitAccounts } from './in-transit-accounts';

/**
 * Runs the ordinary rules on one side of a transfer, with an in-transit account in place of the other side. Also
 * executes transfers that the rules have already decided elsewhere.
 */
export class SideRules extends TransferRules {
  readonly fields = new TransferFields();
  readonly inTransit: InTransitAccounts = new InTransitAccounts(this.tables);
  private readonly wire = new WireReader();

  /** In-transit accounts are marked as closed, so that callers cannot use them. */
  protected override isClosed(side: Side): boolean {
    return this.plan.remote?.isDebit !== (side === 'debit') && super.isClosed(side);
  }

  /** Decodes a transfer into `fields`. Returns false if it is malformed. */
  decode(bytes: Buffer, start = 0, end = bytes.length): boolean {
    this.hash = undefined;
    return decodeTransfer(this.wire, this.fields, bytes, start, end);
  }

  /** Like `decode`, for the payee's side. Its row keeps the id as text, and is found by the transfer's origin. */
  decodeIncoming(transfer: Buffer, from: number, start: number): boolean {
    const { credit, id } = this.fields;
    const bytes = withTextId(transfer);
    if (!this.decode(bytes) || id.kind !== IdKind.TEXT || id.textLength > TEXT_ID_MAX_BYTES) return false;
    writeOriginKey(from, start, id.words);
    return this.fitsRow() && isAccountName(bytes, credit.nameStart, credit.nameLength);
  }

  /** Whether the texts of the decoded transfer are short enough to be stored. */
  fitsRow(): boolean {
    const { debit, credit, ledgerLength, metadataLength, reference } = this.fields;
    return (
      Math.max(debit.nameLength, credit.nameLength, ledgerLength, reference.textLength) <= NAME_MAX_BYTES &&
      metadataLength <= METADATA_MAX_BYTES
    );
  }

  handleOf({ nameStart, nameLength, handleOfName }: AccountFields): number {
    return handleOfName || this.tables.accounts.findName(this.fields.source, nameStart, nameLength);
  }

  /** Begins the plan of the decoded transfer with what was decided about it. */
  planDecided({ hasDebit, hasCredit, ledger, amount, moved, detail, balances }: Decision): void {
    const { fields, plan } = this;
    plan.begin(
      hasDebit ? this.handleOf(fields.debit) : 0,
      hasCredit ? this.handleOf(fields.credit) : 0,
      this.tables.ledgers.byNumber(ledger),
    );
    fromBigInt128(plan.amount, 0, amount);
    fromBigInt128(plan.moved, 0, moved);
    plan.detail = detail;
    plan.balances = balances;
    plan.isBalancing = (fields.flags & (TransferFlag.BALANCING | TransferFlag.ADJUST)) !== 0;
    // The refusal of a missing account stores the decimal as it was given.
    if (fields.amountForm === AmountForm.TEXT)
      this.decimal.scan(fields.source, fields.amountStart, fields.amountLength);
  }

  /** Replaces one account of the plan with the in-transit account. Returns false if there can be none. */
  planRemote(partition: number, remote: RemoteSide, context: ApplyContext): boolean {
    const { plan } = this;
    const handle = plan.ledger ? this.inTransit.findOrOpen(partition, remote.partition, plan.ledger, context) : 0;
    plan[remote.isDebit ? 'debit' : 'credit'] = handle;
    plan.remote = remote;
    // Only the payer's partition expires a hold.
    plan.mayExpire = !remote.isDebit;
    return handle !== 0;
  }

  /** Executes the plan, and keeps track of the holds that have a side in another partition. */
  executeSide(context: ApplyContext): void {
    const { fields, plan, tables } = this;
    this.execute(fields, context, 0);
    const { hold, remote } = plan;
    // A transfer is counted once, on the payer's side.
    if (remote?.isDebit === true) tables.uncount(ResultCode.OK, 1);
    if (hold === 0) return;
    if (fields.transactionSize > 0 && fields.timeout !== 0) tables.queueExpiry(hold);
    if (remote === undefined) return;
    const { isDebit, partition, start } = remote;
    if (!fields.hasReference) tables.crossTransfers.putHold({ hold, isPayerSide: !isDebit, partition, start });
    else if (tables.holds.status(hold) !== HoldStatus.PENDING) tables.crossTransfers.endHold(hold);
  }
}

export type Decision = Pick<
  DecidedEffect,
  'hasDebit' | 'hasCredit' | 'ledger' | 'amount' | 'moved' | 'detail' | 'balances'
>;
