/** Reads the content of a `commit_round` record. */
import { iterateChunks } from '../../log/chunk';
import { invariant } from '../invariant';
import { type Command, decodeCommand, decodeCommands } from '../codecs/command-codec';
import { type OutcomeRow } from './outcome-row';
import { ResultCode } from '../commands/result-codes';
import { type ApplyRoundCommand, type Delivery, type DecidedEffect } from '../commands/round-commands';

export interface CommittedRound {
  /** The time of all its requests, in microseconds. */
  readonly time: number;
  readonly deliveries: readonly Delivery[];
}

export interface RoundRecord {
  readonly command: Command;
  readonly effect: DecidedEffect;
  readonly subject: string;
  readonly position: number;
}

/** Returns the round that a record has committed, if any. */
export function committedRound(
  command: Command | undefined,
  { result, replayed }: OutcomeRow,
): CommittedRound | undefined {
  if (command?.kind !== 'commit_round' || result !== ResultCode.OK || replayed) return undefined;
  const { deliveries } = command;
  return deliveries[0] && { time: headerOf(deliveries[0]).time, deliveries };
}

/** Returns the records for all partitions, in the order in which they were decided. */
export function recordsOfRound({ deliveries }: CommittedRound): RoundRecord[] {
  const records = deliveries.flatMap((delivery) => {
    const { effects, positions = [] } = headerOf(delivery);
    return iterateChunks(delivery.chunks)
      .flatMap(({ body, subject }) => decodeCommands(body).map((command) => ({ command, subject })))
      .slice(1)
      .map((record, i) => ({ effect: effects[i] as DecidedEffect, position: positions[i] ?? 0, ...record }));
  });
  return records.sort((a, b) => a.position - b.position);
}

function headerOf({ chunks }: Delivery): ApplyRoundCommand {
  const [first] = iterateChunks(chunks);
  const header = first && decodeCommand(first.record(0));
  invariant(header?.kind === 'apply_round', 'A delivery must begin with its effects.');
  return header;
}
