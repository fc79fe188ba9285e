import { randomBytes } from 'node:crypto';
import { type ClientOptions, type CredentialOptions, LedgerClient } from '../../client';
import { runClosedLoop, type LoadResult } from './closed-loop';
import { type IdKind, LocalRowMaker, PlacedRowMaker, type RowMaker } from './row-maker';

export const LEDGER = 'BENCH';
const ACCOUNTS_PER_BATCH = 1_000;
/** Number of hex digits of the counter that follows the run's prefix in an id. */
const COUNTER_HEX_DIGITS = 16;
const VALUE_BYTES = 128;

export interface WorkloadOptions {
  readonly addresses: readonly string[];
  /** Number of accounts. */
  readonly accounts: number;
  /** Whether each batch of packed rows stays within one partition. By default, the accounts are from all of them. */
  readonly hasLocalRows?: boolean;
  /** The stream that gets the produced values. Without it, they go to the ledger's own log, and stay there. */
  readonly stream?: string | undefined;
  readonly credentials?: CredentialOptions;
  readonly timeoutMs?: number;
  /** The client class of another version of this package, for comparing two versions under the same load. */
  readonly clientClass?: typeof LedgerClient;
  readonly signal: AbortSignal;
}

interface PackedLoad {
  readonly rowsPerBatch: number;
  /** Number of clients, each with one stream. */
  readonly streams: number;
  /** Total number of batches in flight. */
  readonly inFlight: number;
  readonly seconds: number;
  /** Whether all transfers debit the same account. By default they are spread evenly. */
  readonly hot?: boolean;
  /** The kind of ids; `timed` by default. */
  readonly ids?: IdKind;
}

/**
 * Generates load on a running cluster, with transfers between its own accounts. The accounts have no balance limits, so
 * no transfer is refused. Ids consist of a random prefix for this run and a counter, so no id is used twice. The client
 * retries after an election or a disk stall, and transfers that come back as duplicates are not counted.
 */
export class Workload {
  private readonly prefix = randomBytes(8);
  /**
   * Packed rows need only these. With an object for each of a million accounts, the load generator would spend a third of
   * a run collecting garbage.
   */
  private readonly handles: BigUint64Array;
  private allNames: readonly string[] | undefined;
  private counter = 0;
  private rowMaker: RowMaker | LocalRowMaker | undefined;

  private constructor(
    private readonly options: WorkloadOptions,
    readonly client: LedgerClient<'return'>,
  ) {
    this.handles = new BigUint64Array(options.accounts);
  }

  /** The names of the accounts. */
  get names(): readonly string[] {
    return (this.allNames ??= this.namesBetween(0, this.options.accounts));
  }

  private namesBetween(from: number, to: number): string[] {
    const run = this.prefix.toString('hex');
    return Array.from({ length: to - from }, (_, i) => `bench:${run}:${from + i}`);
  }

  /** Connects and creates the ledger and the accounts. */
  static async prepare(options: WorkloadOptions): Promise<Workload> {
    const client = await connect(options);
    const workload = new Workload(options, client);
    try {
      await workload.openAccounts();
      return workload;
    } catch (error) {
      await client.close();
      throw error;
    }
  }

  private async openAccounts(): Promise<void> {
    const [ledger] = await this.client.createLedgers([{ code: LEDGER, scale: 2, defaultMinBalance: null }]);
    if (ledger?.result !== 'ok') throw new Error(`The ledger ${LEDGER} cannot be used: ${ledger?.message}`);
    const { accounts } = this.options;
    for (let at = 0; at < accounts; at += ACCOUNTS_PER_BATCH) {
      const names = this.namesBetween(at, Math.min(at + ACCOUNTS_PER_BATCH, accounts));
      const openOutcomes = await this.client.openAccounts(names.map((name) => ({ name, ledger: LEDGER })));
      const refused = openOutcomes.find((account) => account.result !== 'ok');
      if (refused) throw new Error(`An account could not be opened: ${refused.result}: ${refused.message}`);
      for (const [i, { handle }] of openOutcomes.entries()) this.handles[at + i] = handle;
    }
  }

  /** Sends each transfer in its own call. */
  singleTransfers(inFlight: number, seconds: number): Promise<LoadResult> {
    const { client, names } = this;
    const ledger = LEDGER;
    return this.run(inFlight, seconds, async () => {
      const n = this.counter++;
      const debitAccount = names[n % names.length]!;
      const creditAccount = names[(n * 7 + 1) % names.length]!;
      const distinctCreditAccount = debitAccount === creditAccount ? names[(n + 1) % names.length]! : creditAccount;
      const transfer = {
        id: this.idText(n),
        debitAccount,
        creditAccount: distinctCreditAccount,
        amount: '0.01',
        ledger,
      };
      const outcome = await client.transfer(transfer);
      if (outcome.result !== 'ok') throw new Error(`A transfer was refused: ${outcome.result}.`);
      return outcome.replayed ? 0 : 1;
    });
  }

  /** Sends packed rows in batches over one or more streams. */
  async packedRows({ rowsPerBatch, streams, inFlight, seconds, hot, ids }: PackedLoad): Promise<LoadResult> {
    const clients: LedgerClient<'return'>[] = [];
    // Reuse the buffers of completed batches. Allocating one per batch would cause garbage collection on the CPUs that
    // the nodes need.
    const freeBuffers: Buffer[] = [];
    try {
      for (let i = 0; i < streams; i++) {
        clients.push(await connect(this.options, { rowBatchesInFlight: inFlight }));
      }
      return await this.run(inFlight, seconds, async (n) => {
        const rows = this.rows(rowsPerBatch, { hot, ids }, freeBuffers.pop());
        const outcome = await clients[n % clients.length]!.submitRows(rows);
        freeBuffers.push(rows);
        const [refused] = outcome.refused;
        if (refused) throw new Error(`Row ${refused.row} was refused with result ${refused.result}.`);
        return outcome.count - outcome.repeats.length;
      });
    } finally {
      await Promise.all(clients.map((client) => client.close()));
    }
  }

  /** Sends values of 128 bytes, each in its own Produce call. */
  produce(inFlight: number, seconds: number): Promise<LoadResult> {
    const value = randomBytes(VALUE_BYTES);
    const { stream } = this.options;
    const target = stream === undefined ? this.client : this.client.stream(stream);
    return this.run(inFlight, seconds, async () => {
      await target.produce(value);
      return 1;
    });
  }

  close(): Promise<void> {
    return this.client.close();
  }

  private run(inFlight: number, seconds: number, call: (n: number) => Promise<number>): Promise<LoadResult> {
    return runClosedLoop({ inFlight, seconds, signal: this.options.signal, call });
  }

  private rows(count: number, kind: Parameters<RowMaker['rows']>[2], reusable: Buffer | undefined): Buffer {
    const first = this.counter;
    this.counter += count;
    const Maker = this.options.hasLocalRows ? LocalRowMaker : PlacedRowMaker;
    this.rowMaker ??= new Maker(this.prefix, [...this.handles]);
    return this.rowMaker.rows(first, count, kind, reusable);
  }

  /** Returns the id of the n-th single transfer. */
  private idText(n: number): string {
    const hex = this.prefix.toString('hex') + n.toString(16).padStart(COUNTER_HEX_DIGITS, '0');
    return `${hex.slice(0, 8)}-${hex.slice(8, 12)}-${hex.slice(12, 16)}-${hex.slice(16, 20)}-${hex.slice(20)}`;
  }
}

function connect(
  options: WorkloadOptions,
  settings: Partial<ClientOptions<'return'>> = {},
): Promise<LedgerClient<'return'>> {
  const { addresses, credentials, timeoutMs, clientClass } = options;
  const all = { ...credentials, ...settings, addresses, ...(timeoutMs !== undefined && { timeoutMs }) };
  // The client of another build may not know the option.
  return clientClass ? clientClass.connect<'return'>(all) : LedgerClient.connect({ ...all, refusals: 'return' });
}
