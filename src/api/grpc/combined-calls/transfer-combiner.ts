/** Commits the transfers and transactions of concurrent CreateTransfers calls together. */
import { type CreateTransfersRequest, type CreateTransfersResponseOut } from '../../../proto/generated/ledger-v1';
import { type Access } from '../../../security/access';
import { type CallContext } from '../../../service/call-context';
import { TransferTranscoder, TranscodedTransfers } from '../../../service/ledger/transcoded-transfers';
import { transferBatch } from '../../../service/ledger/transfer-batch';
import { type GrpcApi } from '../grpc-api';
import { transactionResult, transferResult } from '../ledger-codec';
import { type CallAnswer, type CallCombiner, isSmallWrite, mapSettledCalls } from './call-combiner';

type Request = TranscodedTransfers | CreateTransfersRequest;
type Result = CallAnswer<CreateTransfersResponseOut>;

export class TransferCombiner implements CallCombiner<Request, CreateTransfersResponseOut> {
  private readonly reader = new TransferTranscoder({ transfers: 1, sequence: 0 });

  constructor(private readonly api: GrpcApi) {}

  decode(bytes: Buffer, access: Access): TranscodedTransfers | undefined {
    const { limits, node, transfers } = this.api;
    // With several partitions, a partition that is slow or down would hold up the other combined calls.
    const transcoded = node.ledger.partitionCount === 1 ? this.reader.read(bytes) : undefined;
    return transcoded && transfers.maySubmitTranscoded(transcoded, access) && isSmallWrite(transcoded, limits)
      ? transcoded
      : undefined;
  }

  canJoin(first: Request, next: Request): boolean {
    if (first instanceof TranscodedTransfers || next instanceof TranscodedTransfers)
      return first instanceof TranscodedTransfers && next instanceof TranscodedTransfers;
    return this.api.transfers.canSubmitTogether && this.hasValidCount(first) && this.hasValidCount(next);
  }

  handle(requests: readonly Request[], context: CallContext): Promise<Result[]> {
    return requests[0] instanceof TranscodedTransfers
      ? this.handleEncoded(requests as readonly TranscodedTransfers[], context)
      : this.handleDecoded(requests as readonly CreateTransfersRequest[], context);
  }

  private hasValidCount({ transfers }: CreateTransfersRequest): boolean {
    return transfers.length > 0 && transfers.length <= this.api.limits.batchItems;
  }

  private async handleDecoded(requests: readonly CreateTransfersRequest[], context: CallContext): Promise<Result[]> {
    const { node, transfers } = this.api;
    const batches = requests.map((request) => transferBatch(request.transfers, node.ledger.reader));
    const calls = batches.map(({ commands }) => commands);
    return mapSettledCalls(
      await transfers.submitTogether(calls, 'transfers', context),
      ({ outcomes, position }, i) => ({
        results: outcomes.map(transferResult),
        position,
        groups: batches[i]!.groups.map((group) => transactionResult(group, outcomes)),
      }),
    );
  }

  private async handleEncoded(requests: readonly TranscodedTransfers[], context: CallContext): Promise<Result[]> {
    const { outcomes, token, baseOffset } = await this.api.transfers.submitTranscoded(requests, context);
    let end = 0;
    return requests.map(({ count, transaction }) => {
      const requestOutcomes = outcomes.slice(end, (end += count));
      const groups =
        transaction === '' ? [] : [transactionResult({ id: transaction, first: 0, count }, requestOutcomes)];
      return {
        results: requestOutcomes.map(transferResult),
        position: { token, offset: baseOffset + end - 1 },
        groups,
      };
    });
  }
}
