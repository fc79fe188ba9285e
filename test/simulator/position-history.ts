import type { Command } from '../../src/ledger/codecs/command-codec';
import type { LedgerReader } from '../../src/ledger/reader';
import { violated } from './violation';

/** Derives the positions of named consumers from the log, independently of the server's code. */
export class PositionHistory {
  private readonly partitions = new Map<string, { epoch: number; offset: number }>();
  /** The member that was assigned each epoch of a partition. */
  private readonly owners = new Map<string, string>();

  committed(commands: readonly (Command | undefined)[], reader: LedgerReader): void {
    const changed = new Map<string, string>();
    for (const command of commands) {
      if (command?.kind !== 'commit_positions') continue;
      const { consumer, stream, positions } = command;
      for (const { partition, epoch, nextOffset } of positions) {
        const known = this.at(consumer, partition);
        if (epoch > known.epoch) known.epoch = epoch;
        else if (epoch === known.epoch) {
          if (nextOffset < known.offset)
            violated('positions go on', `${consumer} went from ${known.offset} back to ${nextOffset}`);
          known.offset = nextOffset;
        }
      }
      changed.set(consumer, stream);
    }
    for (const [consumer, stream] of changed) {
      const { epochs = [], offsets = [] } = reader.catalog.consumer(consumer, stream) ?? {};
      for (const [partition, offset] of [...offsets].entries()) {
        const found = JSON.stringify({ epoch: epochs[partition], offset });
        const expected = JSON.stringify(this.at(consumer, partition));
        if (found !== expected) violated('old epochs', `partition ${partition} is at ${found}, not at ${expected}`);
      }
    }
  }

  at(consumer: string, partition: number): { epoch: number; offset: number } {
    const key = `${consumer}/${partition}`;
    const known = this.partitions.get(key) ?? { epoch: 0, offset: 0 };
    this.partitions.set(key, known);
    return known;
  }

  /** Records that a member was assigned a partition, and checks that no other member had it in the same epoch. */
  told(member: string, partition: number, epoch: number): void {
    const key = `${partition} in epoch ${epoch}`;
    const owner = this.owners.get(key) ?? member;
    this.owners.set(key, owner);
    if (owner !== member) violated('one member a partition', `${owner} has partition ${key}, and so has ${member}`);
  }
}
