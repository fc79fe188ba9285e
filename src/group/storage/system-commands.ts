import { decodeCommands } from '../../ledger/codecs/command-codec';
import type { Command } from '../../ledger/commands/commands';
import { BatchKind, payloadOf, readHeader } from '../../log/batch';
import { chunksIfValid } from '../../log/chunk';

/** Returns the commands of a system batch, such as changes of access keys. Other batches have none. */
export function systemCommandsOf(batch: Buffer): Command[] {
  if (readHeader(batch).kind !== BatchKind.System) return [];
  return chunksIfValid(payloadOf(batch)).flatMap(({ body }) => decodeCommands(body));
}
