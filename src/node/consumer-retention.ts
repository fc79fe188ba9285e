import { type GroupRuntime } from '../group/group-runtime';

/**
 * Makes retention keep the records of a group that a named consumer or a webhook has not processed, within the bound
 * that UnreadLog sets for all readers.
 * @param first group 0, which stores the positions
 */
export function keepLogForConsumers(first: GroupRuntime, group: GroupRuntime): void {
  group.unread.setReader('consumers', () => {
    const { catalog } = first.machine.reader;
    // The catalog does not list group 0. A ledger partition has the same number as its group.
    const { stream, partition } = catalog.group(group.id) ?? { stream: '', partition: group.id };
    const offset = catalog
      .consumers(stream)
      .reduce((min, { offsets }) => Math.min(min, offsets[partition] ?? 0), Infinity);
    const { log } = group;
    return log.segmentOfOffset(Math.max(offset, log.firstOffset))?.firstIndex ?? Infinity;
  });
}
