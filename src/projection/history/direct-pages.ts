/**
 * Reads small pages from a Postgres server in the node's own process, which saves each the way to the projection
 * process and back. The node's main thread also runs consensus, so it takes only pages whose cost is bounded, and only
 * while its few connections keep up. The projection process answers everything else, with the same `HistoryService`.
 */
import {
  type AsOf,
  type HistoryQuery,
  type PastTransfersQuery,
  type PastTransfersResult,
} from '../../partitions/history';
import { waitAtMost } from '../../platform/waiting';
import { pageConnections } from '../connection-budget';
import { DATABASE_FULL_HINT, DatabaseFullError } from '../database';
import { NoFreeConnectionError, PostgresPool, RESERVATION_MS } from '../postgres/postgres-pool';
import { type ProjectionConfig } from '../protocol';
import { schemaOf } from '../schema/union-schema';
import { type ProjectionStatus } from '../source';
import { HistoryRefusal, HistoryService } from './history-service';
import { SERVICE_TIMEOUT_FRACTION } from './pending-history-queries';
import { ServerHistory } from './server-history';

const MAX_ROWS = 100;
/** Only long labels or metadata make a page of that many rows larger than this. */
const MAX_JSON_LENGTH = 256 * 1024;
/** How long the projection process reads all pages after one was too large, or the server could not be reached. */
const PAUSE_MS = 5_000;
/** A page that has waited this long for a connection goes to the projection process, which has more of them. */
const CONNECTION_WAIT_MS = 100;

/** Whether a query is for a page that usually takes a few short statements. */
export function isSmallPage(query: HistoryQuery): query is PastTransfersQuery {
  if (query.kind !== 'transfers' || query.limit > MAX_ROWS) return false;
  if (query.by === 'effective' && (query.account === undefined || query.labels)) return false;
  const { tree, scope, ledger, kinds, codes, minAmount, maxAmount, reconciled } = query;
  return (
    !query.grouped && (tree ?? scope ?? ledger ?? kinds ?? codes ?? minAmount ?? maxAmount ?? reconciled) === undefined
  );
}

export class DirectPages {
  private readonly pool: PostgresPool;
  private readonly services: readonly HistoryService[];
  private pausedUntil = -Infinity;

  /** Returns undefined for the embedded Postgres, and if the budget has no connection for the node. */
  static of(config: ProjectionConfig): DirectPages | undefined {
    const size = pageConnections(config.readConnections);
    return config.target.kind === 'postgres' && size > 0 ? new DirectPages(config, config.target.url, size) : undefined;
  }

  private constructor({ clusterId, partitions }: ProjectionConfig, url: string, size: number) {
    this.pool = new PostgresPool(url, size, {
      waitTimeoutMs: CONNECTION_WAIT_MS,
      onRefused: (error) => void this.pool.suspend(error instanceof DatabaseFullError ? RESERVATION_MS : PAUSE_MS),
    });
    this.services = Array.from({ length: partitions }, (_, group) => {
      const database = new ServerHistory(this.pool, schemaOf(group, partitions));
      return new HistoryService(database, { clusterId, group }, () => performance.now());
    });
  }

  /** Whether a further page would get a connection without waiting. */
  get hasRoom(): boolean {
    return !this.pool.isCongested && performance.now() >= this.pausedUntil;
  }

  /**
   * Reads a page like `HistoryService.execute`. Resolves to undefined if the page got no connection.
   * @throws HistoryRefusal
   */
  async read(
    partition: number,
    query: PastTransfersQuery,
    needs: AsOf,
    timeoutMs: number,
  ): Promise<PastTransfersResult | undefined> {
    try {
      const reading = this.serviceOf(partition).execute(query, needs, timeoutMs * SERVICE_TIMEOUT_FRACTION);
      const page = await waitAtMost(reading, timeoutMs);
      if (!page) throw new HistoryRefusal('BEHIND', 'The database of the projection did not answer in time.');
      if ((page.json?.length ?? 0) > MAX_JSON_LENGTH) this.pausedUntil = performance.now() + PAUSE_MS;
      return page;
    } catch (error) {
      if (error instanceof HistoryRefusal && error.cause instanceof NoFreeConnectionError) return undefined;
      throw error;
    }
  }

  onStatus(partition: number, status: ProjectionStatus): void {
    this.serviceOf(partition).onStatus(status);
    if (status.why.endsWith(DATABASE_FULL_HINT)) this.makeRoom();
  }

  onProjected(partition: number, position: AsOf): void {
    this.serviceOf(partition).onProjected(position);
  }

  /** Gives up the connections for a while, because the server has refused a projection process. */
  makeRoom(): void {
    void this.pool.suspend(RESERVATION_MS);
  }

  /** Also ends the running statements, so that a server that does not answer cannot keep the node from exiting. */
  close(): Promise<void> {
    return this.pool.abort();
  }

  private serviceOf(partition: number): HistoryService {
    const service = this.services[partition];
    if (!service) throw new Error(`The ledger has no partition ${partition}.`);
    return service;
  }
}
