import { isLedgerCode } from '../../ledger/commands/identifiers';
import { ResultCode, resultInfo } from '../../ledger/commands/result-codes';
import { type LedgerReader, type LedgerView } from '../../ledger/reader';
import { errorForResult, refusalInfo } from '../errors';

/** Validates the format of a ledger code, before the code is used in a permission check or a message. */
export function checkLedgerCode(code: string): void {
  if (!isLedgerCode(code)) throw errorForResult(refusalInfo('ledger_code_invalid'), 'ledger');
}

export function existingLedger(reader: LedgerReader, code: string): LedgerView {
  checkLedgerCode(code);
  const ledger = reader.ledger(code);
  if (ledger) return ledger;
  const info = { ...resultInfo(ResultCode.LEDGER_NOT_FOUND), http: 404 };
  throw errorForResult(info, 'ledger', `There is no ledger ${code}. \`ledger ledgers\` lists the ledgers.`);
}
