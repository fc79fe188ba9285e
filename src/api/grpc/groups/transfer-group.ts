/** Commits the plain transfers and transactions of concurrent CreateTransfers calls as one chunk. */
import { type CreateTransfersResponseOut } from '../../../proto/ledger-v1';
import { type Access } from '../../../security/access';
import { type CallContext } from '../../../service/call-context';
import { PlainTransferReader, PlainTransfers } from '../../../service/ledger/plain-transfers';
import { type GrpcApi } from '../grpc-api';
import { transactionResult, transferResult } from '../ledger-codec';
import { type GroupHandler, MAX_GROUP_CALLS } from './call-group';

export class TransferGroup implements GroupHandler<PlainTransfers, CreateTransfersResponseOut> {
  private readonly reader = new PlainTransferReader({ transfers: 1, sequence: 0 });

  constructor(private readonly api: GrpcApi) {}

  decode(bytes: Buffer, access: Access): PlainTransfers | undefined {
    const { limits, transfers } = this.api;
    const plain = transfers.mayTransferAll(access) ? this.reader.read(bytes) : undefined;
    if (plain === undefined || !transfers.isValid(plain)) return undefined;
    // Only small calls are grouped, so that a full group stays within the batch limits and no call fails because of the
    // others.
    const isSmall =
      plain.count * MAX_GROUP_CALLS <= limits.batchItems && plain.records.length * MAX_GROUP_CALLS <= limits.batchBytes;
    return isSmall ? plain : undefined;
  }

  canJoin(first: object, next: object): boolean {
    return first instanceof PlainTransfers && next instanceof PlainTransfers;
  }

  async handle(requests: readonly PlainTransfers[], context: CallContext): Promise<CreateTransfersResponseOut[]> {
    const { outcomes, token, baseOffset } = await this.api.transfers.submitPlain(requests, context);
    let end = 0;
    return requests.map(({ count, transaction }) => {
      const ownOutcomes = outcomes.slice(end, (end += count));
      const groups = transaction === '' ? [] : [transactionResult({ id: transaction, first: 0, count }, ownOutcomes)];
      return { results: ownOutcomes.map(transferResult), position: { token, offset: baseOffset + end - 1 }, groups };
    });
  }
}
