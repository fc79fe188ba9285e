/** The lines of the comparison table: our loads, and what each is compared with. */
import { runClosedLoop } from '../../src/bench/load/closed-loop';
import { runStep } from '../../src/bench/load/suite';
import { balanceCall, consumeCall, produceCall, transactionCall, transferCall } from '../load/client-calls';
import { grpcBalanceCall, grpcProduceCall, grpcTransferCall } from '../load/grpc-calls';
import { httpBalanceCall, httpTransferCall } from '../load/http-calls';
import { type Call, type Load } from '../load/load';
import { grpcEcho, httpEcho } from '../peers/echo';
import { nats } from '../peers/nats';
import { type Operation, type PeerLoad } from '../peers/peer';
import { postgres } from '../peers/postgres';
import { tigerbeetle } from '../peers/tigerbeetle';
import { type LedgerCluster } from './ledger-cluster';

export const PEERS = { nats, postgres, 'grpc-echo': grpcEcho, 'http-echo': httpEcho, tigerbeetle };
export type PeerName = keyof typeof PEERS;
export const DEFAULT_PEERS: readonly PeerName[] = ['nats', 'postgres', 'grpc-echo', 'http-echo'];

export interface Line {
  /** Its name in the table. */
  readonly title: string;
  /** Creates the data that the load needs. */
  readonly prepare: (cluster: LedgerCluster) => Promise<Load>;
}

function closedLoop(title: string, inFlight: number, callOf: (cluster: LedgerCluster) => Call | Promise<Call>): Line {
  return {
    title: `${title}, ${inFlight} in flight`,
    async prepare(cluster) {
      const call = await callOf(cluster);
      const { signal, http } = cluster;
      // A server closes idle connections between two rounds, and a request that races with that would fail.
      return (seconds) => runClosedLoop({ inFlight, seconds, signal, call }).finally(() => http.disconnect());
    },
  };
}

const transfer = (inFlight: number): Line =>
  closedLoop('`transfer()`', inFlight, ({ workload }) => transferCall(workload));

export const LINES = {
  'transfer-256': transfer(256),
  'transfer-16': transfer(16),
  'transfer-1': transfer(1),
  produce: closedLoop('`produce()`', 256, ({ workload }) => produceCall(workload)),
  'produce-1': closedLoop('`produce()`', 1, ({ workload }) => produceCall(workload)),
  consume: {
    ...closedLoop('', 1, ({ workload }) => consumeCall(workload.client)),
    title: '`ConsumeStream` from offset 0',
  },
  transaction: closedLoop('`transaction()` of three transfers', 256, ({ workload }) => transactionCall(workload)),
  balance: closedLoop('`balance()`, linearizable', 256, ({ workload }) => balanceCall(workload)),
  'grpc-produce': closedLoop('gRPC `Produce`', 256, ({ grpc }) => grpcProduceCall(grpc)),
  'grpc-balance': closedLoop('gRPC `GetBalance`', 256, ({ grpc, workload }) => grpcBalanceCall(grpc, workload.names)),
  'grpc-transfer': closedLoop('gRPC `CreateTransfers`', 256, ({ grpc, workload }) =>
    grpcTransferCall(grpc, workload.names),
  ),
  'http-transfer': closedLoop('HTTP transfers', 64, ({ http, workload }) => httpTransferCall(http, workload.names)),
  'http-balance': closedLoop('HTTP balances', 64, ({ http, workload }) => httpBalanceCall(http, workload.names)),
  packed: {
    title: 'packed rows, 8 batches in flight',
    async prepare({ workload }) {
      return (seconds) => runStep(workload, 'packed-8', seconds);
    },
  },
} satisfies Record<string, Line>;
export type LineName = keyof typeof LINES;

/** One load of a peer, and the loads of ours that alternate with it. */
export interface Comparison extends PeerLoad {
  readonly peer: PeerName | 'baseline';
  readonly lines: readonly LineName[];
}

function versus(
  peer: Comparison['peer'],
  operation: Operation,
  inFlight: number,
  lines: readonly LineName[],
): Comparison {
  return { peer, operation, inFlight, lines };
}

/**
 * In the order in which they run. Loads with many callers come first, because they warm up the code for those with few.
 * Packed rows come last, because they leave a large state behind.
 */
export const COMPARISONS: readonly Comparison[] = [
  // PostgreSQL starts a process for each client, so it gets a pool of the usual size instead of 256 connections.
  versus('postgres', 'transaction', 8, ['transaction']),
  versus('postgres', 'balance', 16, ['balance']),
  versus('nats', 'write', 256, ['produce', 'transfer-256']),
  versus('nats', 'write', 16, ['transfer-16']),
  versus('nats', 'write', 1, ['produce-1', 'transfer-1']),
  versus('nats', 'consume', 1, ['consume']),
  versus('grpc-echo', 'unary', 256, ['grpc-produce', 'grpc-balance', 'grpc-transfer']),
  versus('http-echo', 'post', 64, ['http-transfer']),
  versus('http-echo', 'get', 64, ['http-balance']),
  versus('baseline', 'write', 256, ['transfer-256']),
  versus('baseline', 'write', 16, ['transfer-16']),
  versus('baseline', 'write', 1, ['transfer-1']),
  versus('baseline', 'batch', 8, ['packed']),
  // TigerBeetle is fastest with a single client that sends full batches.
  versus('tigerbeetle', 'batch', 1, ['packed']),
];

/** Returns the comparisons with these peers, reduced to the given lines. */
export function selectComparisons(peers: readonly Comparison['peer'][], lines: readonly LineName[]): Comparison[] {
  return COMPARISONS.filter(({ peer }) => peers.includes(peer))
    .map((comparison) => ({ ...comparison, lines: comparison.lines.filter((line) => lines.includes(line)) }))
    .filter((comparison) => comparison.lines.length > 0);
}
