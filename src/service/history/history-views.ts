/** Converts transfers from the history into the same views as transfers from the current state. */
import { type PastTransfer } from '../../partitions/history';
import { type LedgerReader, type TransferView } from '../../ledger/reader';
import { resultCodeByName } from '../../ledger/commands/result-codes';
import { type AttributeKey, withAttributes } from '../../ledger/commands/transfer-attributes';

type StateOnlyField = 'balances' | 'reversed' | 'crossTransfer' | 'origin' | 'keepsOlderRules';

export function transferViewOf(past: PastTransfer, reader: LedgerReader): TransferView {
  const { hold, ledger, metadata, moved, result, refersTo, group } = past;
  const code = resultCodeByName(result);
  if (code === undefined) throw new Error(`The projection has a transfer with the unknown result "${result}".`);
  // Spreading `past` would take longer than serializing the whole response.
  const view = {
    id: past.id,
    kind: past.kind,
    debitHandle: past.debitHandle,
    creditHandle: past.creditHandle,
    debitAccount: past.debitAccount,
    creditAccount: past.creditAccount,
    amount: past.amount,
    code: past.code,
    offset: past.offset,
    timestamp: past.timestamp,
    balancing: past.balancing,
    forced: past.forced,
    reversedBy: past.reversedBy,
    timeoutMs: past.timeoutMs,
    subject: past.subject,
    labels: past.labels,
    ledger: ledger === '' ? undefined : reader.ledger(ledger),
    moved: minorOf(moved),
    result: code,
    userData: BigInt(past.userData),
    metadata: Buffer.from(metadata, 'hex'),
    refersTo,
    group,
    hold: hold && {
      number: hold.number,
      status: hold.status,
      amount: minorOf(hold.amount),
      transferId: past.id,
      expiresAt: hold.expiresAt,
      resolvedBy: hold.resolvedBy,
    },
  } satisfies Record<Exclude<keyof TransferView, AttributeKey | StateOnlyField>, unknown>;
  return withAttributes(view, ({ key }) => past[key]);
}

/** Converts decimal text at the ledger's scale to minor units. */
function minorOf(text: string): bigint {
  return BigInt(text.replace('.', ''));
}
