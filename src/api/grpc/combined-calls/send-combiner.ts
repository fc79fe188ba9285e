/** Authorizes and commits the sends of concurrent calls together. */
import { type Destination } from '../../../partitions/ledger';
import { type SendRequest, type TransactionResponseOut } from '../../../proto/generated/ledger-v1';
import { serverDefinition } from '../../../proto/load';
import { MalformedRequest } from '../../../proto/malformed';
import { type Access } from '../../../security/access';
import { type CallContext } from '../../../service/call-context';
import { type SubmittedItems } from '../../../service/ledger/submit-items';
import { splitResult } from '../../../service/transactions/run-transaction';
import { CheckedSend, knownSend, routedSend } from '../../../service/transactions/send';
import { hasOutdatedGrants, sendWithCurrentGrants } from '../../../service/transactions/send-grants';
import { answerOfOlderSplit } from '../../../service/transactions/submit-split';
import { decidedToWire } from '../transaction-calls';
import { type GrpcApi } from '../grpc-api';
import { type CallAnswer, type CallCombiner, FailedCall, mapSettledCalls } from './call-combiner';

export class SendCombiner implements CallCombiner<CheckedSend, TransactionResponseOut> {
  private readonly method = serverDefinition('ledger.v1.Ledger').Send!;

  constructor(private readonly api: GrpcApi) {}

  decode(bytes: Buffer, access: Access): CheckedSend | undefined {
    const { limits, node, transfers } = this.api;
    // The placement of accounts is unknown until the first ledger exists.
    const isRouted = node.ledger.partitionCount > 1 && node.ledger.readerOf(0).ledgerByNumber(1) !== undefined;
    // A caller that may not send at all must be told so, and must not get the errors of validation.
    if (!(isRouted || transfers.canSubmitTogether) || !access.grants.allowsAny('transfer')) return undefined;
    const request = this.method.requestDeserialize(bytes) as SendRequest | MalformedRequest;
    if (request instanceof MalformedRequest || request.dry_run) return undefined;
    const send = isRouted ? routedSend(request, node.ledger, access) : knownSend(request, node.ledger, access);
    return send && send.count <= limits.batchItems ? send : undefined;
  }

  destinationOf(request: object): Destination | undefined {
    return request instanceof CheckedSend ? request.destination : undefined;
  }

  canJoin(first: object, next: object): boolean {
    return first instanceof CheckedSend && next instanceof CheckedSend;
  }

  async handle(sends: readonly CheckedSend[], context: CallContext): Promise<CallAnswer<TransactionResponseOut>[]> {
    const { node, transfers } = this.api;
    const services = { ledger: node.ledger, transfers };
    const calls = sends.map(({ records }) => records);
    return mapSettledCalls<SubmittedItems, TransactionResponseOut>(
      await transfers.submitTogether(calls, 'id', context),
      ({ outcomes, position }, i) => {
        const { split, records } = sends[i]!;
        const result = splitResult(split, records, { outcomes, balances: [], position });
        const later = hasOutdatedGrants(result)
          ? sendWithCurrentGrants(services, split, false, context)
          : answerOfOlderSplit(services, split, result, false, context);
        return later?.then(decidedToWire).catch((error: unknown) => new FailedCall(error)) ?? decidedToWire(result);
      },
    );
  }
}
