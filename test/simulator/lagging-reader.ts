import type { ClientReadableStream } from '@grpc/grpc-js';
import { clientDefinition } from '../../src/proto/load';
import type { ConsumeResponse } from '../../src/proto/generated/log-v1';
import type { SeededRandom } from '../support/seeded-random';
import type { FaultTargets } from './fault-injector';
import { Scene } from './scene';
import type { SimClient } from './sim-client';
import { SimConnection } from './sim-connection';
import type { SimNode } from './sim-node';
import { MILLISECOND } from './virtual-time';

const { ConsumeStream } = clientDefinition('log.v1.Log');
const PAYMENTS = 3;
const HEAD_START = 50 * MILLISECOND;

interface Cast {
  readonly leader: SimNode;
  /** The node that is cut off from the leader and fetches old records from its peers. */
  readonly lagging: SimNode;
}

/**
 * A consumer asks a lagging node for the records of a newly opened account. The node has already discarded the part of
 * the log where the stream starts, so it fetches records from a peer whose state is newer than its own.
 */
export class LaggingReader extends Scene {
  private accounts = 0;

  constructor(
    targets: FaultTargets,
    random: SeededRandom,
    private readonly client: SimClient,
  ) {
    super(targets, random);
  }

  protected prepare(): (() => Promise<void>) | undefined {
    const cluster = this.wholeCluster();
    if (!cluster) return undefined;
    const { leader, voters } = cluster;
    const first = (node: SimNode): number => node.running!.storage.log.firstOffset;
    const lagging = voters.find((node) => node !== leader && voters.some((peer) => first(peer) < first(node)));
    if (!lagging) return undefined;
    this.report(lagging.name, 'records read from a node that lags');
    return () => this.play({ leader, lagging });
  }

  private async play({ leader, lagging }: Cast): Promise<void> {
    const { network, records, time, trace } = this.targets;
    const from = lagging.running!.storage.log.firstOffset - 1;
    network.cutLink(leader.name, lagging.name);
    const account = `late-${(this.accounts += 1)}`;
    if (!(await this.resultOf(this.client.openAccount(account, 0n, undefined)))) return;
    for (let payment = 0; payment < PAYMENTS; payment += 1) await this.resultOf(this.client.payByHandle(account));
    const until = records.nextOffset;
    trace.add(lagging.name, `is asked for the records of ${account} from ${from} on, and does not know it yet`);
    time.after(HEAD_START, () => this.isRunning && network.mend());
    const connection = new SimConnection(
      lagging.rpcAddr,
      { leaderNamed: () => undefined, admit: () => undefined },
      this.targets.connections('lagging reader'),
    );
    const stream = connection.openServerStream(ConsumeStream, { offset: from, filter: { accounts: [account] } });
    const read = follow(stream, from, until);
    await this.until(() => read.next >= until || read.hasFailed);
    stream.cancel();
    records.expectAll('the reader of a node that lags', { from, ...read }, account);
  }
}

interface Read {
  next: number;
  offsets: number[];
  hasFailed: boolean;
}

/** Collects the records that arrive. The stream may fail, like any other call. */
function follow(stream: ClientReadableStream<ConsumeResponse>, from: number, until: number): Read {
  const read: Read = { next: from, offsets: [], hasFailed: false };
  stream.on('data', ({ record, next_offset }: ConsumeResponse) => {
    if (read.next >= until) return;
    if (record) read.offsets.push(Number(record.offset));
    read.next = Number(next_offset);
  });
  stream.on('error', () => (read.hasFailed = true));
  return read;
}
