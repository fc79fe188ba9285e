import { type Command } from '../../ledger/commands/commands';
import { derivedId } from '../../ledger/commands/derived-id';
import { type TransferId } from '../../ledger/commands/identifiers';
import { ResultCode } from '../../ledger/commands/result-codes';
import { type SplitRequest } from '../../ledger/commands/split-command';
import { NO_EFFECT } from '../../partitions/coordinator/deliveries';

/**
 * Returns the records that store a split's note under its id. A round logs the legs of a split and that note, but not
 * the request. With the note, the transaction of those legs still answers a retry of the split. Nothing but the id is
 * read from the request below, and consumers see an unused record.
 */
export function splitNoteRecords(id: TransferId, splitNote: Buffer): readonly Command[] {
  const request: SplitRequest = {
    id,
    order: {
      action: 'void',
      transaction: id,
      targets: [{ id, leg: 0, debit: 'unused', credit: 'unused' }],
      keepRest: false,
    },
    amount: undefined,
    ledger: '',
    code: 0,
    userData: 0n,
    metadata: Buffer.alloc(0),
    effectiveTime: undefined,
    labels: undefined,
    conditions: [],
  };
  const effects = [{ ...NO_EFFECT, result: ResultCode.RECORD_UNUSED, splitNote }];
  return [
    { kind: 'apply_round', number: 0, time: 0, effects, movedIds: [] },
    { kind: 'split', id: derivedId(id, 0), index: 0, size: 1, request },
  ];
}
