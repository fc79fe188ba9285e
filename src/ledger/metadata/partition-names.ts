/** Names Raft groups for operators, who know streams and partitions rather than group numbers. */
import { type CatalogPartition } from './catalog-table';

export type NamedGroup = Pick<CatalogPartition, 'group' | 'stream' | 'partition'>;

const MAX_LISTED_STREAMS = 10;

export function partitionName({ stream, partition }: Omit<NamedGroup, 'group'>): string {
  return partitionsName(stream, [partition]);
}

/** Lists partitions by stream, such as `partitions 0, 2 of the stream "orders"`. */
export function partitionNames(groups: readonly Omit<NamedGroup, 'group'>[]): string {
  const streams = [...Map.groupBy(groups, ({ stream }) => stream)];
  const names = streams.slice(0, MAX_LISTED_STREAMS).map(([stream, listed]) =>
    partitionsName(
      stream,
      listed.map(({ partition }) => partition),
    ),
  );
  const rest = streams.length - names.length;
  return [...names, ...(rest > 0 ? [`partitions of ${rest} more streams`] : [])].join(' and ');
}

function partitionsName(stream: string, partitions: readonly number[]): string {
  const owner = stream === '' ? 'the ledger' : `the stream "${stream}"`;
  return `partition${partitions.length > 1 ? 's' : ''} ${partitions.join(', ')} of ${owner}`;
}
