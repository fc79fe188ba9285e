/** Commits the plain transfers and transactions of concurrent CreateTransfers calls as one chunk. */
import { type CreateTransfersResponseOut } from '../../../proto/ledger-v1';
import { type Access } from '../../../security/access';
import { type CallContext } from '../../../service/call-context';
import { PlainTransferReader, PlainTransfers } from '../../../service/ledger/plain-transfers';
import { type GrpcApi } from '../grpc-api';
import { transactionResult, transferResult } from '../ledger-codec';
import { type GroupHandler, isSmallWrite } from './call-group';

export class TransferGroup implements GroupHandler<PlainTransfers, CreateTransfersResponseOut> {
  private readonly reader = new PlainTransferReader({ transfers: 1, sequence: 0 });

  constructor(private readonly api: GrpcApi) {}

  decode(bytes: Buffer, access: Access): PlainTransfers | undefined {
    const { limits, transfers } = this.api;
    const plainTransfers = transfers.mayTransferAll(access) ? this.reader.read(bytes) : undefined;
    return plainTransfers && transfers.isValid(plainTransfers) && isSmallWrite(plainTransfers, limits)
      ? plainTransfers
      : undefined;
  }

  canJoin(first: object, next: object): boolean {
    return first instanceof PlainTransfers && next instanceof PlainTransfers;
  }

  async handle(requests: readonly PlainTransfers[], context: CallContext): Promise<CreateTransfersResponseOut[]> {
    const { outcomes, token, baseOffset } = await this.api.transfers.submitPlain(requests, context);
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
