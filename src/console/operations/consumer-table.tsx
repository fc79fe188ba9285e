import { type Consumers } from '../api/types';
import { formatCount } from '../format/text';
import { Empty } from '../ui/states';
import { type Column, LongTable } from '../ui/table';
import { Badge } from '../ui/values';

type Position = Consumers['positions'][number];

interface Consumer {
  readonly name: string;
  readonly lag: number;
  /** The consumer's position in the partition where the consumer is furthest behind. */
  readonly slowest: Position;
}

const COLUMNS: readonly Column<Consumer>[] = [
  { title: 'Consumer', cell: ({ name }) => <strong>{name}</strong> },
  {
    title: 'Status',
    cell: ({ lag }) => (lag > 0 ? <Badge tone="warning">Behind</Badge> : <Badge tone="good">Up to date</Badge>),
  },
  {
    title: 'Furthest behind in',
    isOptional: true,
    cell: ({ slowest: { partition, lag } }) => (lag > 0 ? `Partition ${partition}, by ${formatCount(lag)}` : '–'),
  },
  { title: 'Records behind', isNumber: true, cell: ({ lag }) => formatCount(lag) },
];

/** Lists each consumer once, beginning with the one that is furthest behind. */
export function ConsumerTable({ positions }: Pick<Consumers, 'positions'>) {
  const consumers = new Map<string, Consumer>();
  for (const position of positions) {
    const { consumer: name } = position;
    const { lag, slowest } = consumers.get(name) ?? { lag: 0, slowest: position };
    consumers.set(name, { name, lag: lag + position.lag, slowest: position.lag > slowest.lag ? position : slowest });
  }
  const rows = [...consumers.values()].sort((a, b) => b.lag - a.lag);
  return (
    <LongTable label="Consumers" columns={COLUMNS} rows={rows} emptyState={<Empty title="No named consumers" />} />
  );
}
