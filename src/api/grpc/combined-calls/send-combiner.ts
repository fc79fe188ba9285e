/** Authorizes and commits the sends of concurrent calls together. */
import { type SendRequest, type TransactionResponseOut } from '../../../proto/generated/ledger-v1';
import { serverDefinition } from '../../../proto/load';
import { MalformedRequest } from '../../../proto/malformed';
import { type Access } from '../../../security/access';
import { type CallContext } from '../../../service/call-context';
import { type SubmittedItems } from '../../../service/ledger/submit-items';
import { splitResult } from '../../../service/transactions/run-transaction';
import { CheckedSend, knownSend, localSend } from '../../../service/transactions/send';
import { hasOutdatedGrants, sendWithCurrentGrants } from '../../../service/transactions/send-grants';
import { decidedToWire } from '../transaction-calls';
import { type GrpcApi } from '../grpc-api';
import { type CallAnswer, type CallCombiner, FailedCall, mapSettledCalls } from './call-combiner';

export class SendCombiner implements CallCombiner<CheckedSend, TransactionResponseOut> {
  private readonly method = serverDefinition('ledger.v1.Ledger').Send!;

  constructor(private readonly api: GrpcApi) {}

  decode(bytes: Buffer, access: Access): CheckedSend | undefined {
    const { limits, node, transfers } = this.api;
    const mayBeLocal = node.ledger.partitionCount > 1 && node.ledger.reader.placesIds();
    // A caller that may not send at all must be told so, and must not get the errors of validation.
    if (!(mayBeLocal || transfers.canSubmitTogether) || !access.grants.allowsAny('transfer')) return undefined;
    const request = this.method.requestDeserialize(bytes) as SendRequest | MalformedRequest;
    if (request instanceof MalformedRequest || request.dry_run) return undefined;
    const send = mayBeLocal ? localSend(request, node.ledger, access) : knownSend(request, node.ledger, access);
    return send && send.count <= limits.batchItems ? send : undefined;
  }

  partitionOf(request: object): number | undefined {
    return request instanceof CheckedSend ? request.partition : undefined;
  }

  canJoin(first: object, next: object): boolean {
    return first instanceof CheckedSend && next instanceof CheckedSend;
  }

  async handle(sends: readonly CheckedSend[], context: CallContext): Promise<CallAnswer<TransactionResponseOut>[]> {
    const calls = sends.map(({ records }) => records);
    const { node, transfers } = this.api;
    return mapSettledCalls<SubmittedItems, TransactionResponseOut>(
      await transfers.submitTogether(calls, 'id', context),
      ({ outcomes, position }, i) => {
        const { split, records } = sends[i]!;
        const result = splitResult(split, records, { outcomes, balances: [], position });
        if (!hasOutdatedGrants(result)) return decidedToWire(result);
        return sendWithCurrentGrants({ ledger: node.ledger, transfers }, split, false, context)
          .then(decidedToWire)
          .catch((error: unknown) => new FailedCall(error));
      },
    );
  }
}
