import { type ConsistencyProof } from '../proof/consistency-proof';
import { type SignedHead } from '../proof/signed-head';
import { type TransferProof } from '../proof/transfer-proof';
import * as args from './arguments';
import { balanceStream } from './balance-stream';
import { BatchPipe } from './batch-pipe';
import { type Attempt, Caller, type CallLimits } from './caller';
import {
  accessPolicy,
  type AccessKeyView,
  addMember,
  createAccessKey,
  listAccessKeys,
  members,
  type MemberView,
  readRows,
  removeMember,
  revokeAccessKey,
  setAccessPolicy,
  type ServerStatus,
  type SqlRows,
  status,
  takeSnapshot,
  transferLeadership,
} from './cluster-calls';
import { Connection } from './connection';
import { ClientCredentials } from './credentials';
import { Directory } from './directory';
import { DryRunStream } from './dry-run';
import { type ClientEnvironment, paused, systemEnvironment, unlessAborted } from './environment';
import {
  closedError,
  errorOfList,
  invalidArgument,
  LedgerError,
  mayHaveHappened,
  ofWrite,
  remedyOf,
  type Repeat,
  repeatWithId,
  unknownOutcome,
} from './errors';
import { type FollowOptions } from './followed-stream';
import { checkpoint, LedgerCalls, signedHead } from './ledger-calls';
import { consume, logRange, produce, produceRequest, produceStream, type Values } from './log-calls';
import { createStream, deleteStream, describeStream, listStreams, LogStream } from './log-stream';
import { recordStream } from './record-stream';
import { isReturnedTransfer } from './returned-fields';
import { RowLane } from './row-lane';
import { SeenPosition } from './seen-position';
import { checked, fieldsOf, type ObjectShape } from './shape';
import { sqlValueOf } from './sql-parameters';
import { memberIds } from './transaction-ids';
import { TransferLane } from './transfer-lane';
import { uuidV7 } from './uuid-v7';
import {
  createWebhook,
  deleteWebhook,
  listWebhooks,
  pauseWebhook,
  type ListWebhooksOptions,
  rotateWebhookSecret,
  type RotateSecretOptions,
  type WebhookOptions,
  type WebhookView,
} from './webhook-calls';
import {
  type AccountChange,
  type AccountHandle,
  type AccountInput,
  type AccountPage,
  type AccountView,
  type BalanceChanges,
  type BalanceOptions,
  type BalanceView,
  type CallOptions,
  type ClientOptions,
  type ConsumeOptions,
  type DryRunInput,
  type DryRunOutcome,
  type FollowingInput,
  type ItemOutcome,
  type KeyedValue,
  type LedgerInput,
  type ListOptions,
  type Saga,
  type HeadOptions,
  type PathOptions,
  type SagaOptions,
  type ListTransfersOptions,
  type LogRange,
  type OpenAccountOutcome,
  type ProduceOptions,
  type ReadConsistency,
  type ReadOptions,
  type ReadPosition,
  type RecordView,
  type RowsOutcome,
  type ServerView,
  type SqlOptions,
  type StatusOptions,
  type StreamDescription,
  type StreamView,
  type Timed,
  type TransactionInput,
  type TransactionOutcome,
  type TransferInput,
  type TransferOutcome,
  type TransferPage,
  type TransferView,
  type Value,
  type WatchOptions,
} from './types';

/** Calls that may wait for room. A program with more never awaits its calls. */
const MAX_WAITING = 1_000_000;
const MAX_ADDRESSES = 64;
/** Milliseconds between attempts to find a server. */
const CONNECT_PAUSE = 50;

/**
 * A client of one cluster. It finds the leader, spreads reads over the followers, sends concurrent transfers in batches, and
 * repeats writes with an id until they are answered.
 *
 * Failed calls reject with a `LedgerError`. A transfer that the ledger refuses is an outcome, not an error. Close the client when
 * you are done: until then it keeps the process alive.
 */
export class LedgerClient {
  private readonly directory: Directory;
  private readonly caller: Caller;
  private readonly calls: LedgerCalls;
  private readonly transferPipe: BatchPipe;
  private readonly transferLane: TransferLane;
  private readonly rowPipe: BatchPipe;
  private readonly rowLane: RowLane;
  private readonly seen = new SeenPosition();
  /** For calls without options of their own. */
  private readonly usualLimits: { readonly timeoutMs: number };
  /** Aborted when the client is closed. */
  private readonly ending = new AbortController();
  private sequence = 0;
  private closing: Promise<void> | undefined;

  private constructor(
    options: ClientOptions,
    private readonly environment: ClientEnvironment,
  ) {
    const { timers } = environment;
    const now = (): number => environment.now();
    const random = (): number => environment.random();
    const nextSequence = (): number => ++this.sequence;
    checked(args.clientOptions, options, 'options');
    this.usualLimits = { timeoutMs: options.timeoutMs ?? 10_000 };
    const directory = new Directory({
      addresses: checkedAddresses(options.addresses),
      clusterId: options.clusterId,
      refreshIntervalMs: options.refreshIntervalMs ?? 5_000,
      environment,
      onNews: () => this.followLeader(),
    });
    this.directory = directory;
    const attemptTimeoutMs = options.attemptTimeoutMs ?? 2_500;
    this.caller = new Caller({ directory, attemptTimeoutMs, now, random, timers });
    this.calls = new LedgerCalls(this.caller, this.seen);
    const shared = { now, timers, nextSequence, maxWaiting: MAX_WAITING, onPosition: this.seen.see };
    this.transferPipe = new BatchPipe({
      ...{ directory, now, random, timers, onRoom: () => this.transferLane.flushSoon() },
      maxInFlight: options.transferBatchesInFlight ?? 4,
    });
    const maxQueued = options.maxQueuedTransfers ?? 65_536;
    this.transferLane = new TransferLane({ ...shared, pipe: this.transferPipe, maxQueued });
    this.rowPipe = new BatchPipe({
      ...{ directory, now, random, timers, onRoom: () => this.rowLane.letIn() },
      maxInFlight: options.rowBatchesInFlight ?? 8,
    });
    this.rowLane = new RowLane({ ...shared, pipe: this.rowPipe });
  }

  /** Resolves once a server has answered. Rejects with `NO_CLUSTER` if none does within `timeoutMs`. */
  static async connect(options: ClientOptions): Promise<LedgerClient> {
    const credentials = new ClientCredentials(checked(args.clientOptions, options, 'options'));
    const environment: ClientEnvironment = {
      ...systemEnvironment,
      connect: (address, events) => new Connection(address, events, credentials),
    };
    return LedgerClient.connectIn(environment, options);
  }

  /** @internal `connect` for the simulator. */
  static async connectIn(environment: ClientEnvironment, options: ClientOptions): Promise<LedgerClient> {
    const client = new LedgerClient(options, environment);
    const deadline = environment.now() + client.usualLimits.timeoutMs;
    for (;;) {
      try {
        await client.directory.refresh();
        return client;
      } catch (error) {
        const isFinal = error instanceof LedgerError && remedyOf(error) === 'none';
        if (isFinal || environment.now() >= deadline) {
          await client.close();
          throw error;
        }
      }
      await paused(environment.timers, CONNECT_PAUSE);
    }
  }

  /** Makes a transfer. It is sent at once, or together with concurrent ones. */
  transfer(transfer: TransferInput, options?: CallOptions): Promise<TransferOutcome> {
    // At many thousands of calls a second, an async function or an object for each would be slow.
    try {
      checked(args.transfer, transfer, 'transfer');
      return this.transferLane.submit(transfer, options ? this.timed(args.callOptions, options) : this.usualLimits);
    } catch (error) {
      return Promise.reject(error instanceof Error ? error : new Error(String(error)));
    }
  }

  /**
   * Makes several transfers, which succeed or are refused independently. They are applied in order unless some have to be repeated.
   * The whole list is checked before anything is sent. If some have no outcome, the call rejects once all are settled, and the
   * error's `outcomes` has each of them.
   */
  async transfers(transfers: readonly TransferInput[], options: CallOptions = {}): Promise<TransferOutcome[]> {
    checked(args.transfers, transfers, 'transfers');
    const limits = this.timed(args.callOptions, options);
    const sent = transfers.map((transfer) => this.transferLane.submit(transfer, limits));
    try {
      return await Promise.all(sent);
    } catch {
      throw errorOfList(await Promise.allSettled(sent));
    }
  }

  /** Holds an amount until it is posted or voided, or expires after `timeoutMs`. */
  async hold(transfer: Omit<TransferInput, 'kind' | 'pendingId'>, options: CallOptions = {}): Promise<TransferOutcome> {
    return this.transfer(madeBy('hold', transfer, { kind: 'pending' }), options);
  }

  /** Posts a hold: `amount`, or all of it. The rest is released. */
  async post(pendingId: string, transfer: FollowingInput = {}, options: CallOptions = {}): Promise<TransferOutcome> {
    checked(args.name, pendingId, 'pendingId');
    return this.transfer(madeBy('post', transfer, { kind: 'post', pendingId }), options);
  }

  /** Releases a hold. */
  async void(
    pendingId: string,
    transfer: Omit<FollowingInput, 'amount'> = {},
    options: CallOptions = {},
  ): Promise<TransferOutcome> {
    checked(args.name, pendingId, 'pendingId');
    return this.transfer(madeBy('void', transfer, { kind: 'void', pendingId }), options);
  }

  /** Sends back what a transfer moved: `amount`, or all of it. */
  async reverse(id: string, transfer: FollowingInput = {}, options: CallOptions = {}): Promise<TransferOutcome> {
    checked(args.name, id, 'id');
    return this.transfer(madeBy('reverse', transfer, { reverses: id }), options);
  }

  /** Makes several transfers, all or none. If one is refused, the outcome says which. */
  async transaction(transaction: TransactionInput, options: CallOptions = {}): Promise<TransactionOutcome> {
    // Made once, so that a retry sends the same ids.
    const { id = uuidV7(), transfers } = checked(args.transaction, transaction, 'transaction');
    const ids = memberIds(id, transfers);
    const call = this.calls.transaction(id, transfers, ids, this.timed(args.callOptions, options));
    return written(call, { ...repeatWithId(id), ids });
  }

  /** Tries writes without doing them: returns their outcomes and the balances afterwards. */
  async dryRun(items: DryRunInput, options: ReadOptions = {}): Promise<DryRunOutcome> {
    checked(args.dryRunInput, items, 'items');
    return this.calls.dryRun(items, this.timed(args.callOptions, options));
  }

  /** The same for any number of writes, sent in parts. `balances` and `cancel` end it. */
  dryRunStream(options: ReadOptions = {}): DryRunStream {
    return new DryRunStream(this.caller, this.seen, this.timed(args.callOptions, options), this.endOf(options));
  }

  /** Looks up the accounts of up to 1,000 names for packed rows, and leaves out those that don't exist. Handles never change. */
  async accountHandles(names: readonly string[], options: ReadOptions = {}): Promise<AccountHandle[]> {
    return this.calls.accountHandles(checked(args.names, names, 'names'), this.timed(args.callOptions, options));
  }

  /** Sends 1 to 8,190 packed rows (see `packTransfers`). Don't change the bytes before the answer. */
  async submitRows(rows: Uint8Array, options: CallOptions = {}): Promise<RowsOutcome> {
    const submitted = this.rowLane.submit(checked(args.rows, rows, 'rows'), this.timed(args.callOptions, options));
    return written(submitted, { advice: 'Submit the same rows again: their ids keep them from being done twice.' });
  }

  async createLedgers(ledgers: readonly LedgerInput[], options: CallOptions = {}): Promise<ItemOutcome[]> {
    const ids = checked(args.ledgers, ledgers, 'ledgers').map(({ code }) => code);
    return written(this.calls.createLedgers(ledgers, this.timed(args.callOptions, options)), {
      ids,
      advice: SAY_AGAIN,
    });
  }

  async openAccounts(accounts: readonly AccountInput[], options: CallOptions = {}): Promise<OpenAccountOutcome[]> {
    const ids = checked(args.accounts, accounts, 'accounts').map(({ name }) => name);
    return written(this.calls.openAccounts(accounts, this.timed(args.callOptions, options)), {
      ids,
      advice: SAY_AGAIN,
    });
  }

  /** Closes and reopens accounts, and changes their limits. */
  async updateAccounts(changes: readonly AccountChange[], options: CallOptions = {}): Promise<ItemOutcome[]> {
    const ids = checked(args.accountChanges, changes, 'changes').map(
      ({ account, handle }) => account ?? String(handle),
    );
    return written(this.calls.updateAccounts(changes, this.timed(args.callOptions, options)), {
      ids,
      advice: SAY_AGAIN,
    });
  }

  async account(
    name: string,
    options: ReadOptions = {},
  ): Promise<{ readonly account: AccountView; readonly balance: BalanceView; readonly position: ReadPosition }> {
    return this.calls.account(checked(args.name, name, 'name'), this.timed(args.callOptions, options));
  }

  /** The current balance or, with `at`, a past one. */
  async balance(
    name: string,
    options: BalanceOptions = {},
  ): Promise<BalanceView & { readonly position: ReadPosition }> {
    return this.calls.balance(checked(args.name, name, 'name'), this.timed(args.balanceOptions, options));
  }

  /** Balances that all reflect one state. An account that doesn't exist has an empty `ledger`. */
  async balances(
    names: readonly string[],
    options: ReadOptions = {},
  ): Promise<{ readonly balances: readonly BalanceView[]; readonly position: ReadPosition }> {
    return this.calls.balances(checked(args.names, names, 'names'), this.timed(args.callOptions, options));
  }

  /** Rejects with NOT_FOUND if no transfer has this id. */
  async getTransfer(
    id: string,
    options: ReadOptions = {},
  ): Promise<TransferView & { readonly position: ReadPosition }> {
    return this.calls.getTransfer(checked(args.name, id, 'id'), this.timed(args.callOptions, options));
  }

  /** A page of transfers; with `account`, of its statement. */
  async listTransfers(options: ListTransfersOptions = {}): Promise<TransferPage> {
    return this.calls.listTransfers(this.timed(args.listTransfersOptions, options));
  }

  async listAccounts(options: ListOptions = {}): Promise<AccountPage> {
    return this.calls.listAccounts(this.timed(args.listOptions, options));
  }

  /** Transfers between partitions of the ledger that are under way, as one partition knows them: oldest first, at most 1,000 of each side. */
  async sagas(options: SagaOptions = {}): Promise<readonly Saga[]> {
    return this.calls.sagas(this.timed(args.sagaOptions, options));
  }

  /** A proof that a transfer is in the log. `verifyProof` checks it with the nodes' published keys. */
  async proof(id: string, options: ReadOptions = {}): Promise<TransferProof> {
    return this.calls.proof(checked(args.name, id, 'id'), this.timed(args.callOptions, options));
  }

  /**
   * The proof that the log continues what an older head says of it, up to another head or, without one, to a new one.
   * `verifyConsistency` checks it with the nodes' published keys.
   */
  async consistencyProof(older: SignedHead, newer?: SignedHead, options: ReadOptions = {}): Promise<ConsistencyProof> {
    const timed = this.timed(args.callOptions, options);
    const log = { ...timed, partition: older.group };
    const answer = await this.calls.continuation(older.size, newer?.size ?? 0, log);
    return { older, newer: newer ?? (answer.newer as SignedHead), path: answer.path };
  }

  /** The hashes that lead from a log of `from` entries to one of `to` (RFC 6962, 2.1.2), as witnesses want them. */
  async consistencyPath(from: number, to: number, options: PathOptions = {}): Promise<readonly Buffer[]> {
    if (checked(args.offset, from, 'from') < 1 || checked(args.offset, to, 'to') < from) {
      throw invalidArgument(`A log of ${from} entries, at least 1, grows to one of as many or more, not to ${to}.`);
    }
    return (await this.calls.continuation(from, to, this.timed(args.pathOptions, options))).path;
  }

  /**
   * Appends a value to the log, and resolves to its offset. If the outcome is unknown, the client only retries with `idempotencyKey`
   * or `producer`, which prevent a repeat, or with `atLeastOnce`.
   */
  async produce(value: Value, options: ProduceOptions = {}): Promise<number> {
    const timed = this.timed(args.produceOptions, options);
    const request = produceRequest({ ...timed, value: checked(args.value, value, 'value') }, '');
    return (await written(produce(this.caller, request, timed), LOOK_IN_LOG)).offset;
  }

  /** Appends values in order, and yields their offsets. Throws at the first failure, without a retry. */
  async *produceStream(values: Values<KeyedValue>): AsyncGenerator<number, void, undefined> {
    const places = produceStream(this.directory.forWrite(), values, this.usualLimits.timeoutMs, '');
    for await (const { offset } of places) yield offset;
  }

  /** The record at an offset. Rejects with OUT_OF_RANGE if there is none. */
  async consume(offset: number, options: CallOptions = {}): Promise<RecordView> {
    return consume(this.caller, checked(args.offset, offset, 'offset'), this.timed(args.callOptions, options));
  }

  /**
   * All records from an offset on, or those that match a filter. Waits for more at the end of the log: leave the loop, abort `signal`
   * or close the client to end it.
   */
  consumeStream(from: number, options: ConsumeOptions = {}): AsyncGenerator<RecordView, void, undefined> {
    const timed = this.timed(args.consumeOptions, options);
    return recordStream(checked(args.offset, from, 'from'), this.following(timed), timed);
  }

  /**
   * The balances of up to 1,000 accounts, now and after each change. A slow reader skips changes, but always gets the newest state.
   * Leave the loop, abort `signal` or close the client to end it.
   */
  watchBalances(names: readonly string[], options: WatchOptions = {}): AsyncGenerator<BalanceChanges, void, undefined> {
    const timed = this.timed(args.callOptions, options);
    return balanceStream(checked(args.names, names, 'names'), this.following(timed), this.seen, timed);
  }

  /** The first offset that the log still has, and the next one, according to the leader. */
  async logRange(options: CallOptions = {}): Promise<LogRange> {
    return logRange(this.caller, this.timed(args.callOptions, options));
  }

  /** Produces to a stream, and consumes from it. Sends nothing yet. Without a name: the default stream, the log of the ledger. */
  stream(name?: string): LogStream {
    return new LogStream(name === undefined ? '' : checked(args.name, name, 'name'), {
      caller: this.caller,
      timed: (shape, options) => this.timed(shape, options),
      following: (options) => this.following(options),
      forWrite: () => this.directory.forWrite(),
      written: (call) => written(call, LOOK_IN_LOG),
    });
  }

  /**
   * Creates a stream with 1 to 1,024 partitions, each with a log of its own. The same call again gets the same stream. The number
   * of partitions never changes, because keys would move.
   */
  async createStream(name: string, partitions = 1, options: CallOptions = {}): Promise<StreamView> {
    const count = checked(args.partition, partitions, 'partitions');
    const timed = this.timed(args.callOptions, options);
    return written(createStream(this.caller, checked(args.name, name, 'name'), count, timed), { advice: SAY_AGAIN });
  }

  /** The streams that the caller has a right to, by name. */
  async streams(options: CallOptions = {}): Promise<StreamView[]> {
    return listStreams(this.caller, this.timed(args.callOptions, options));
  }

  /** Where the partitions of a stream are, how far they go, and how far its consumers are. Without a name: of the default stream. */
  async describeStream(name?: string, options: CallOptions = {}): Promise<StreamDescription> {
    const known = name === undefined ? '' : checked(args.name, name, 'name');
    return describeStream(this.caller, known, this.timed(args.callOptions, options));
  }

  /** Deletes a stream with all its records. */
  async deleteStream(name: string, options: CallOptions = {}): Promise<void> {
    const call = deleteStream(this.caller, checked(args.name, name, 'name'), this.timed(args.callOptions, options));
    return written(call, { advice: 'streams() shows whether it was.' });
  }

  /**
   * Posts the ledger's records to this URL as they come. Resolves to the secret that signs them, which can't be shown again.
   *
   * @example
   * const secret = await client.createWebhook('shop', 'https://shop.example/ledger', { filter: { accounts: ['Bob'] } });
   */
  async createWebhook(name: string, url: string, options: WebhookOptions & CallOptions = {}): Promise<string> {
    const { filter, from, ...limits } = this.timed(args.webhookOptions, options);
    const asked = {
      ...{ name: checked(args.name, name, 'name'), url: checked(args.name, url, 'url') },
      ...{ ...(filter && { filter }), ...(from !== undefined && { from }) },
    };
    return written(createWebhook(this.caller, asked, limits), LOOK_AT_WEBHOOKS);
  }

  /** The webhooks, and how far they are. */
  async webhooks(options: ListWebhooksOptions & CallOptions = {}): Promise<WebhookView[]> {
    return listWebhooks(this.caller, this.timed(args.listWebhooksOptions, options));
  }

  /**
   * Gives a webhook a new secret, and resolves to it. Requests are signed with the earlier secrets, too, for `overlapMs`.
   *
   * @example
   * const secret = await client.rotateWebhookSecret('shop', { overlapMs: 3_600_000 });
   */
  async rotateWebhookSecret(name: string, options: RotateSecretOptions & CallOptions = {}): Promise<string> {
    const timed = this.timed(args.rotateSecretOptions, options);
    const call = rotateWebhookSecret(this.caller, checked(args.name, name, 'name'), timed);
    return written(call, { advice: 'Rotate again to get a secret that you know.' });
  }

  async deleteWebhook(name: string, options: CallOptions = {}): Promise<void> {
    const call = deleteWebhook(this.caller, checked(args.name, name, 'name'), this.timed(args.callOptions, options));
    return written(call, LOOK_AT_WEBHOOKS);
  }

  /** Sends nothing until `resumeWebhook`. */
  async pauseWebhook(name: string, options: CallOptions = {}): Promise<void> {
    return this.setWebhook(name, true, options);
  }

  /** Goes on where it was paused. */
  async resumeWebhook(name: string, options: CallOptions = {}): Promise<void> {
    return this.setWebhook(name, false, options);
  }

  private async setWebhook(name: string, pauses: boolean, options: CallOptions): Promise<void> {
    const timed = this.timed(args.callOptions, options);
    return written(pauseWebhook(this.caller, checked(args.name, name, 'name'), pauses, timed), { advice: SAY_AGAIN });
  }

  async members(options: CallOptions = {}): Promise<MemberView[]> {
    return members(this.caller, this.timed(args.callOptions, options));
  }

  /** The status of every server. With `stateHash`, each reads all of its state. */
  async status(options: StatusOptions = {}): Promise<ServerStatus[]> {
    const { signal, stateHash = false, timeoutMs } = this.timed(args.statusOptions, options);
    const all = this.directory.refresh().then(() => status(this.directory, timeoutMs, stateHash));
    return unlessAborted(all, signal);
  }

  /**
   * One server's signed statement about its whole log, as far as it has applied it. Takes a name or an address; by default, the first
   * of `addresses` is asked.
   */
  async head(server = '', options: HeadOptions = {}): Promise<SignedHead> {
    const { partition = 0, ...timed } = this.timed(args.pathOptions, options);
    return this.askOne(server, timed, (connection, timeoutMs) => signedHead(connection, partition, timeoutMs));
  }

  /** The same as a checkpoint (c2sp.org/tlog-checkpoint), which public witnesses can sign. */
  async checkpoint(server = '', options: HeadOptions = {}): Promise<string> {
    const { partition = 0, ...timed } = this.timed(args.pathOptions, options);
    return this.askOne(server, timed, (connection, timeoutMs) => checkpoint(connection, partition, timeoutMs));
  }

  /** Hands leadership to the named voter, or to one that the cluster chooses. Resolves to the new leader's name. */
  async transferLeadership(name = '', options: CallOptions = {}): Promise<string> {
    const call = transferLeadership(
      this.caller,
      checked(args.text, name, 'name'),
      this.timed(args.callOptions, options),
    );
    return written(call, LOOK_AT_MEMBERS);
  }

  /** Lets a removed node come back, or makes a learner a voter. Resolves once that is committed. */
  async addMember(name: string, options: CallOptions = {}): Promise<void> {
    const call = addMember(this.caller, checked(args.name, name, 'name'), this.timed(args.callOptions, options));
    return written(call, LOOK_AT_MEMBERS);
  }

  /** Makes an access key, and resolves to it. It can't be shown again. Rights are given to its name. */
  async createAccessKey(name: string, options: CallOptions = {}): Promise<string> {
    const call = createAccessKey(this.caller, checked(args.name, name, 'name'), this.timed(args.callOptions, options));
    return written(call, LOOK_AT_KEYS);
  }

  async accessKeys(options: CallOptions = {}): Promise<AccessKeyView[]> {
    return listAccessKeys(this.caller, this.timed(args.callOptions, options));
  }

  /** Revokes an access key on all nodes. */
  async revokeAccessKey(name: string, options: CallOptions = {}): Promise<void> {
    const call = revokeAccessKey(this.caller, checked(args.name, name, 'name'), this.timed(args.callOptions, options));
    return written(call, LOOK_AT_KEYS);
  }

  /** Who may do what, as lines of a policy; empty where there is none. */
  async accessPolicy(options: CallOptions = {}): Promise<string> {
    return accessPolicy(this.caller, this.timed(args.callOptions, options));
  }

  /** For all nodes, from now on. An empty one ends it: then whoever is authenticated may do everything. */
  async setAccessPolicy(policy: string, options: CallOptions = {}): Promise<void> {
    const call = setAccessPolicy(
      this.caller,
      checked(args.text, policy, 'policy'),
      this.timed(args.callOptions, options),
    );
    return written(call, { advice: SAY_AGAIN });
  }

  /** Removes a member, whose process then ends. Resolves once that is committed. */
  async removeMember(name: string, options: CallOptions = {}): Promise<void> {
    const call = removeMember(this.caller, checked(args.name, name, 'name'), this.timed(args.callOptions, options));
    return written(call, LOOK_AT_MEMBERS);
  }

  /**
   * Makes one server take a snapshot. Takes a name or an address; the default is the first of `addresses`. Resolves to the index of the
   * snapshot's last entry once it is durable.
   */
  async takeSnapshot(server = '', options: CallOptions = {}): Promise<number> {
    const call = this.askOne(server, this.timed(args.callOptions, options), takeSnapshot).catch((error: unknown) => {
      throw error instanceof LedgerError && mayHaveHappened(error) ? unknownOutcome(error) : error;
    });
    return written(call, { advice: 'A snapshot that was begun is finished in any case; status() shows it.' });
  }

  /**
   * Reads the rows of one server's projection with an SQL statement (docs/projection.md). The rows reflect this client's
   * own writes. The timeout and `signal` cancel the statement in the database.
   *
   * @example
   * await client.sql('SELECT posted FROM account_balances WHERE account = $1', { parameters: ['Alice'] });
   */
  async sql(statement: string, options: SqlOptions & ReadOptions = {}): Promise<SqlRows> {
    const timed = this.timed(args.sqlOptions, options);
    const { consistency = 'at-least', maxRows = 0, parameters = [], server = '', signal } = timed;
    const request = {
      statement: checked(args.statement, statement, 'statement'),
      parameters: parameters.map(sqlValueOf),
      max_rows: maxRows,
      token: timed.token ?? (await this.tokenFor(consistency, timed)),
    };
    return this.askOne(server, timed, (connection, timeoutMs) => readRows(connection, request, timeoutMs, signal));
  }

  /** The token that gives SQL this consistency. */
  private async tokenFor(consistency: ReadConsistency, { signal, timeoutMs }: CallLimits): Promise<string> {
    if (typeof consistency === 'object') return 'atLeast' in consistency ? consistency.atLeast : '';
    if (consistency !== 'linearizable') return consistency === 'stale' ? '' : this.seen.token;
    const page = await this.calls.listAccounts({ pageSize: 1, timeoutMs, ...(signal && { signal }) });
    return page.position.token;
  }

  /** The servers of the cluster, as last heard. */
  servers(): ServerView[] {
    return this.directory.servers();
  }

  /** The id of this client's cluster. The client never sends anything to another one. */
  get clusterId(): string {
    return this.directory.clusterId;
  }

  /** The token of the newest state that this client has seen; empty before the first. */
  get newestToken(): string {
    return this.seen.token;
  }

  /** Refuses new calls, waits for the transfers in progress, and disconnects. */
  close(): Promise<void> {
    this.closing ??= this.shutDown();
    return this.closing;
  }

  private async shutDown(): Promise<void> {
    this.ending.abort(closedError());
    await Promise.all([this.transferLane.drain(), this.rowLane.drain()]);
    this.caller.close();
    this.transferPipe.close();
    this.rowPipe.close();
    this.directory.close();
  }

  /** Checks the options, and adds the default time limit. */
  private timed<T extends CallOptions>(shape: ObjectShape<T>, options: CallOptions): Timed<T> {
    const given = fieldsOf(shape, checked(shape, options as T, 'options'));
    return { ...this.usualLimits, ...given };
  }

  /** Aborted by the caller's signal and by `close`. */
  private endOf({ signal }: CallOptions): AbortSignal {
    return signal ? AbortSignal.any([this.ending.signal, signal]) : this.ending.signal;
  }

  private following(options: Timed<CallOptions>): FollowOptions {
    const { directory, environment } = this;
    return { directory, environment, patienceMs: options.timeoutMs, signal: this.endOf(options) };
  }

  /** Asks this one server, and no other if it fails. */
  private async askOne<T>(name: string, { signal, timeoutMs }: CallLimits, attempt: Attempt<T>): Promise<T> {
    if (checked(args.text, name, 'server') !== '') await this.directory.refresh();
    return unlessAborted(attempt(this.directory.connectionTo(name), timeoutMs), signal);
  }

  private followLeader(): void {
    this.transferPipe.followLeader();
    this.rowPipe.followLeader();
  }
}

function checkedAddresses(addresses: readonly string[]): readonly string[] {
  const fault = addresses.find((address) => !/^\S+:\d{1,5}$/.test(address));
  if (fault !== undefined) throw invalidArgument(`An address is host:port, such as localhost:8300, not "${fault}".`);
  if (addresses.length < 1 || addresses.length > MAX_ADDRESSES) {
    throw invalidArgument(`A client takes 1 to ${MAX_ADDRESSES} addresses, not ${addresses.length}.`);
  }
  return addresses;
}

const SAY_AGAIN = 'Repeat the call: what was done is not done twice.';
const LOOK_IN_LOG: Repeat = {
  advice: 'A value has no id: look whether it is in the log before you produce it again.',
};
const LOOK_AT_KEYS: Repeat = { advice: 'accessKeys() shows whether it was; revoke a key that nobody has seen.' };
const LOOK_AT_WEBHOOKS: Repeat = {
  advice: 'webhooks() shows whether it was; delete one whose secret nobody has seen.',
};
const LOOK_AT_MEMBERS: Repeat = { advice: 'members() shows whether it was.' };

/** Adds advice to the error of a write on how to send it again. */
async function written<T>(call: Promise<T>, repeat: Repeat): Promise<T> {
  try {
    return await call;
  } catch (error) {
    throw error instanceof LedgerError ? ofWrite(error, repeat) : error;
  }
}

/**
 * Adds the fields that a method sets. If the caller has set one to something else, that is a mistake, unless it comes from a
 * transfer that the client returned.
 */
function madeBy(method: string, transfer: TransferInput, fixed: Partial<TransferInput>): TransferInput {
  const given = fieldsOf(args.transfer, checked(args.transfer, transfer, 'transfer'));
  if (isReturnedTransfer(transfer)) return { ...given, ...fixed };
  if (given.amount === '' && method !== 'void') {
    const message = 'transfer.amount must be a decimal, not an empty text. Leave it out to mean the whole amount.';
    throw invalidArgument(message, { field: 'transfer.amount' });
  }
  for (const name of Object.keys(fixed) as (keyof TransferInput)[]) {
    if (given[name] === undefined || given[name] === '' || given[name] === fixed[name]) continue;
    const field = `transfer.${name}`;
    throw invalidArgument(`${field} is "${String(given[name])}", and ${method}() makes it "${String(fixed[name])}".`, {
      field,
    });
  }
  return { ...given, ...fixed };
}
