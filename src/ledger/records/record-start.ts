import { type Command } from '../commands/commands';

export interface RecordPlace {
  readonly partition: number;
  readonly offset: number;
}

/**
 * Returns the place of the record that began a cross-partition transfer, if `command` is a later step that moves money.
 * Such a step refers to its transfer only by that place.
 * @param partition the partition whose log has `command`
 */
export function startOf(command: Command, partition: number): RecordPlace | undefined {
  if (command.kind === 'decide_crossing') return { partition, offset: command.start };
  return command.kind === 'settle_crossing' ? { partition: command.from, offset: command.start } : undefined;
}
