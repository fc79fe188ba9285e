import { setTimeout as pause } from 'node:timers/promises';
import { type ClusterProcess } from '../../src/bench/cluster-process';
import { LedgerClient } from '../../src/client';
import { Connection } from '../../src/client/transport/connection';
import { type CreateTransfersResponse, type TransferOut, type TransferView } from '../../src/proto/generated/ledger-v1';
import { clientDefinition } from '../../src/proto/load';

const LEDGER = clientDefinition('ledger.v1.Ledger');
const TIMEOUT_MS = 120_000;

export interface Outcome {
  readonly result: string;
  readonly replayed: boolean;
  readonly offset: string;
  readonly timestamp: string;
  readonly moved: string;
}

/** A direct connection to each node of a cluster. Requests go to the chosen node, whichever node is the leader. */
export class NodeConnections {
  private readonly connections = new Map<string, Connection>();

  constructor(readonly cluster: ClusterProcess) {}

  /** Creates transfers through one node. */
  async create(node: number, ...transfers: TransferOut[]): Promise<Outcome[]> {
    return outcomesOf(await this.at(node).unary(LEDGER.CreateTransfers, { transfers }, TIMEOUT_MS));
  }

  async lookUp(node: number, id: string): Promise<TransferView> {
    const { transfer } = await this.at(node).unary(LEDGER.GetTransfer, { id }, TIMEOUT_MS);
    if (!transfer) throw new Error(`Node ${node} answered no transfer.`);
    return transfer;
  }

  async posted(node: number, account: string): Promise<string> {
    const { balance } = await this.at(node).unary(LEDGER.GetBalance, { account }, TIMEOUT_MS);
    return balance?.posted ?? '';
  }

  /** Returns an account's pending amount as each running node reports it. */
  async pending(account: string): Promise<string[]> {
    return this.everywhere(async (connection) => {
      const { balance } = await connection.unary(LEDGER.GetBalance, { account }, TIMEOUT_MS);
      return balance?.debits_pending ?? '';
    });
  }

  everywhere<T>(question: (connection: Connection, node: number) => Promise<T>): Promise<T[]> {
    const running = this.cluster.nodes.flatMap((node, i) => (node.isRunning ? [i] : []));
    return Promise.all(running.map((node) => question(this.at(node), node)));
  }

  /** Returns the state hash of each node, once all have applied the same entries. */
  async stateHashes(): Promise<string[]> {
    const client = await LedgerClient.connect({
      addresses: this.cluster.addresses,
      timeoutMs: 60_000,
      refusals: 'return',
    });
    try {
      for (const end = performance.now() + TIMEOUT_MS; performance.now() < end; await pause(50)) {
        const groups = (await client.status({ stateHash: true })).map(({ status }) => status?.groups[0]);
        const isEven = groups.every((group) => group !== undefined && group.appliedIndex === groups[0]?.appliedIndex);
        if (isEven) return groups.map((group) => group?.stateHash ?? '');
      }
      throw new Error('The nodes did not come to one applied index.');
    } finally {
      await client.close();
    }
  }

  at(node: number): Connection {
    const address = this.cluster.node(node).addresses.rpc;
    const known =
      this.connections.get(address) ??
      new Connection(address, { leaderNamed: () => undefined, admit: () => undefined });
    this.connections.set(address, known);
    return known;
  }

  close(): void {
    for (const connection of this.connections.values()) connection.close();
  }
}

export function outcomesOf(response: CreateTransfersResponse): Outcome[] {
  return response.results.map(({ result, amount_moved }) => {
    if (!result) throw new Error('A transfer was answered without a result.');
    return {
      result: result.result,
      replayed: result.replayed,
      offset: result.offset,
      timestamp: result.timestamp,
      moved: amount_moved,
    };
  });
}
