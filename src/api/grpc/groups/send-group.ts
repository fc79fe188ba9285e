/** Commits the sends of concurrent calls as one chunk, if their caller may make any transfer. */
import { encodeCommands } from '../../../ledger/commands/command-codec';
import { type SplitCommand, type SplitRequest } from '../../../ledger/splits/split';
import { MONEY_FLOWS_VERSION } from '../../../ledger/tables/tables';
import { type SendRequest, type TransactionResponseOut } from '../../../proto/ledger-v1';
import { serverDefinition } from '../../../proto/load';
import { Malformed } from '../../../proto/malformed';
import { type Access } from '../../../security/access';
import { type CallContext } from '../../../service/call-context';
import { splitRecords, splitResult } from '../../../service/flows/run-flow';
import { knownSend } from '../../../service/flows/send';
import { type EncodedRequest } from '../../../service/ledger/transfer-writes';
import { flowOut } from '../flow-calls';
import { type GrpcApi } from '../grpc-api';
import { type GroupHandler, isSmallWrite } from './call-group';

/** A send that is valid and needs no authorization of its accounts. */
class PlainSend implements EncodedRequest {
  readonly commands: readonly SplitCommand[];
  readonly records: Buffer;
  readonly count: number;

  constructor(readonly split: SplitRequest) {
    this.commands = splitRecords(split);
    this.records = encodeCommands(this.commands);
    this.count = this.commands.length;
  }
}

export class SendGroup implements GroupHandler<PlainSend, TransactionResponseOut> {
  private readonly method = serverDefinition('ledger.v1.Ledger').Send!;

  constructor(private readonly api: GrpcApi) {}

  decode(bytes: Buffer, access: Access): PlainSend | undefined {
    const { limits, node, transfers } = this.api;
    if (!transfers.mayTransferAll(access)) return undefined;
    const { reader } = node.ledger;
    if (reader.rulesVersion() < MONEY_FLOWS_VERSION) return undefined;
    const request = this.method.requestDeserialize(bytes) as SendRequest | Malformed;
    // Dry runs and conditions reveal balances, which requires another permission.
    if (request instanceof Malformed || request.dry_run || request.conditions.length > 0) return undefined;
    const split = knownSend(request, reader, access);
    const send = split && new PlainSend(split);
    return send && isSmallWrite(send, limits) ? send : undefined;
  }

  canJoin(first: object, next: object): boolean {
    return first instanceof PlainSend && next instanceof PlainSend;
  }

  async handle(sends: readonly PlainSend[], context: CallContext): Promise<TransactionResponseOut[]> {
    const { outcomes, token, baseOffset } = await this.api.transfers.submitPlain(sends, context);
    let end = 0;
    return sends.map(({ split, commands, count }) => {
      const ownOutcomes = outcomes.slice(end, (end += count));
      const position = { token, offset: baseOffset + end - 1 };
      return flowOut(splitResult(split, commands, { outcomes: ownOutcomes, balances: [], position }));
    });
  }
}
