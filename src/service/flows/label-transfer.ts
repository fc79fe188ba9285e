/** Sets and deletes labels of a stored transfer. */
import { type LabelTransferCommand } from '../../ledger/commands/commands';
import { normaliseId } from '../../ledger/commands/identifiers';
import { type LedgerReader, type TransferView } from '../../ledger/reader';
import { type LabelTransferRequest } from '../../proto/ledger-v1';
import { type CallContext } from '../call-context';
import { errorForResult } from '../errors';
import { infoOf, unwrapOrThrow } from '../ledger/item-error';
import { labelChangeOf } from '../ledger/label-items';
import { readableTransfer } from '../ledger/readable';
import { type Read, readAt } from '../ledger/reads';
import { payeeLabelCommands } from './legacy/payee-labels';
import { type FlowServices, isOk } from './run-flow';
import { fieldError } from './split-request';
import { NO_PARTS } from '../../ledger/transfer-parts';
import { type PagedTransfer, transferWithParts } from '../ledger/part-pages';

/** The response lists one page of parts, so that the cost of the change does not grow with their number. */
const RESPONSE_PAGE = { limit: 1000 };

/** Changes a transfer's labels, and resolves to the updated transfer. */
export async function labelTransfer(
  { ledger, transfers }: FlowServices,
  request: LabelTransferRequest,
  context: CallContext,
): Promise<Read<PagedTransfer>> {
  const { access, budget } = context;
  const id = normaliseId(request.id);
  if (id === undefined) throw fieldError('id_invalid', 'id');
  const change = unwrapOrThrow(labelChangeOf(request.labels, request.delete_labels));
  if (change === undefined)
    throw fieldError('labels_invalid', 'labels', 'Give at least one label to set or to delete.');
  const findTransfer = (reader: LedgerReader): TransferView => {
    // The response is charged now, because the call cannot be refused after its write.
    budget.memory?.retain(() => transferWithParts(reader, access, id, RESPONSE_PAGE));
    return readableTransfer(reader, access, reader.transferById(id, NO_PARTS));
  };
  const { value: transfer } = await readAt(ledger, { level: 'LINEARIZABLE' }, budget, findTransfer);
  const command: LabelTransferCommand = { kind: 'label_transfer', id, offset: transfer.offset, change };
  const payeeCommands = await ledger.lookUp(budget.workMs, () => payeeLabelCommands(ledger, transfer, command));
  const { outcomes, position } = await transfers.submit([command, ...payeeCommands], 'labels', context);
  const refusedOutcome = outcomes.find((outcome) => !isOk(outcome));
  if (refusedOutcome !== undefined) throw errorForResult(infoOf(refusedOutcome), 'labels');
  return readAt(ledger, { level: 'AT_LEAST', token: position.token }, budget, (reader) =>
    transferWithParts(reader, access, id, RESPONSE_PAGE),
  );
}
