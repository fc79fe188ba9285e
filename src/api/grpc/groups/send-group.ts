/** Commits the sends of concurrent calls as one chunk, if their caller has permission to make all transfers. */
import { encodeCommands } from '../../../ledger/commands/command-codec';
import { type SplitCommand, type SplitRequest } from '../../../ledger/splits/split';
import { MONEY_FLOWS_VERSION } from '../../../ledger/tables/tables';
import { type SendRequest, type TransactionResponseOut } from '../../../proto/ledger-v1';
import { serverDefinition } from '../../../proto/load';
import { MalformedRequest } from '../../../proto/malformed';
import { type Access } from '../../../security/access';
import { type CallContext } from '../../../service/call-context';
import { PlainSend, PlainSendReader } from '../../../service/flows/plain-send';
import { splitRecords, splitResult } from '../../../service/flows/run-flow';
import { knownSend } from '../../../service/flows/send';
import { type EncodedRequest } from '../../../service/ledger/transfer-writes';
import { flowToWire } from '../flow-calls';
import { type GrpcApi } from '../grpc-api';
import { type GroupHandler, isSmallWrite } from './call-group';
import { encodeSendResponse } from './send-response';

/** A valid send that `PlainSendReader` has declined, for example because it has labels. */
class DecodedSend implements EncodedRequest {
  readonly commands: readonly SplitCommand[];
  readonly records: Buffer;
  readonly count: number;

  constructor(readonly split: SplitRequest) {
    this.commands = splitRecords(split);
    this.records = encodeCommands(this.commands);
    this.count = this.commands.length;
  }
}

type GroupedSend = PlainSend | DecodedSend;

export class SendGroup implements GroupHandler<GroupedSend, TransactionResponseOut | Buffer> {
  private readonly method = serverDefinition('ledger.v1.Ledger').Send!;
  private readonly plainReader = new PlainSendReader();

  constructor(private readonly api: GrpcApi) {}

  decode(bytes: Buffer, access: Access): GroupedSend | undefined {
    const { limits, node, transfers } = this.api;
    if (!transfers.mayTransferAll(access)) return undefined;
    const { reader } = node.ledger;
    if (reader.rulesVersion() < MONEY_FLOWS_VERSION) return undefined;
    const send = this.plainReader.read(bytes, reader) ?? this.decodeFully(bytes, access);
    return send && isSmallWrite(send, limits) ? send : undefined;
  }

  canJoin(first: object, next: object): boolean {
    return isGroupedSend(first) && isGroupedSend(next);
  }

  async handle(sends: readonly GroupedSend[], context: CallContext): Promise<(TransactionResponseOut | Buffer)[]> {
    const { outcomes, token, baseOffset } = await this.api.transfers.submitPlain(sends, context);
    let end = 0;
    return sends.map((send) => {
      const sendOutcomes = outcomes.slice(end, (end += send.count));
      const position = { token, offset: baseOffset + end - 1 };
      if (send instanceof PlainSend) return encodeSendResponse(send, sendOutcomes, position);
      return flowToWire(splitResult(send.split, send.commands, { outcomes: sendOutcomes, balances: [], position }));
    });
  }

  private decodeFully(bytes: Buffer, access: Access): DecodedSend | undefined {
    const request = this.method.requestDeserialize(bytes) as SendRequest | MalformedRequest;
    // Dry runs and conditions reveal balances, which requires another permission.
    if (request instanceof MalformedRequest || request.dry_run || request.conditions.length > 0) return undefined;
    const split = knownSend(request, this.api.node.ledger.reader, access);
    return split && new DecodedSend(split);
  }
}

function isGroupedSend(request: object): boolean {
  return request instanceof PlainSend || request instanceof DecodedSend;
}
