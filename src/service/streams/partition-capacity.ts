/** Refuses a stream whose partitions would need more open files than a node may have. */
import { REPLICAS } from '../../ledger/metadata/replication';
import { descriptorBudget } from '../../platform/descriptor-budget';
import { type Backend } from '../backend';
import { ApiError } from '../errors';

interface NewStream {
  readonly name: string;
  readonly partitions: number;
}

/** The streams that each node is creating. They are not in the catalog yet. */
const inFlightByNode = new WeakMap<Backend, Set<NewStream>>();

/** Runs `create` if the stream fits. The check assumes that all nodes have the same limit on open files as this one. */
export async function withPartitionCapacity<T>(node: Backend, stream: NewStream, create: () => Promise<T>): Promise<T> {
  const inFlight = inFlightByNode.get(node) ?? new Set();
  inFlightByNode.set(node, inFlight.add(stream));
  try {
    if (node.ledger.reader.catalog.stream(stream.name) === undefined) requireCapacity(node, inFlight);
    return await create();
  } finally {
    inFlight.delete(stream);
  }
}

function requireCapacity(node: Backend, inFlight: ReadonlySet<NewStream>): void {
  const { catalog } = node.ledger.reader;
  let total = node.ledger.partitionCount + catalog.groups().filter(({ stream }) => stream !== '').length;
  // A retry that overlaps the first attempt counts once.
  for (const [name, count] of new Map(Array.from(inFlight, (stream) => [stream.name, stream.partitions]))) {
    if (catalog.stream(name) === undefined) total += count;
  }
  const perNode = Math.ceil(total * Math.min(1, REPLICAS / node.cluster.servers().length));
  const { limit, partitions } = descriptorBudget();
  if (perNode <= partitions) return;
  throw new ApiError(
    'TOO_MANY_PARTITIONS',
    `Each node would hold ${perNode} partitions, but the limit of ${limit} open files allows ${partitions}. ` +
      'Use fewer partitions, or raise ulimit -Hn on all nodes.',
  );
}
