/** Lists the error codes in the OpenAPI document. */
import { isReason, REASON_SECTIONS } from '../../../errors/catalogue';
import { type Reasons } from '../../../errors/reason-table';
import { ResultCode, resultInfo, VALIDATION_ERRORS } from '../../../ledger/commands/result-codes';

/**
 * Returns a schema from which generators make a constant for each code. No field has this schema as its type, because a
 * generated client could then not read an error that a later version adds.
 */
export function errorCodeSchema(): object {
  const { 'The client': _client, ...serverSections } = REASON_SECTIONS;
  const reasons = Object.values<Reasons>(serverSections)
    .flatMap((section) => Object.keys(section))
    .filter(isReason);
  const refusals = Object.values(ResultCode).flatMap((code) =>
    typeof code === 'string' || code === ResultCode.OK ? [] : [resultInfo(code).name],
  );
  const codes = [...refusals, ...Object.keys(VALIDATION_ERRORS), ...reasons.map((name) => name.toLowerCase())];
  return {
    type: 'string',
    description:
      'The values of `code` in an error, and of `result` in a refusal. `ledger errors CODE` explains each of them. ' +
      'Later versions may add values.',
    enum: [...new Set(codes)].sort(),
  };
}
