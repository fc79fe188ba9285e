/** The unary calls of ledger.v1.Ledger. LedgerClient validates the arguments before calling these methods. */
import { definedFields } from '../platform/values';
import { type MethodDefinition } from '@grpc/grpc-js';
import { type Continuation } from '../proof/consistency-proof';
import { type SignedHead } from '../proof/signed-head';
import { type TransferProof } from '../proof/transfer-proof';
import {
  type GetBalanceRequestOut,
  type GetBalanceResponse,
  type ReadPosition as WirePosition,
  type SignedHead as WireHead,
} from '../proto/generated/ledger-v1';
import { clientDefinition } from '../proto/load';
import { type Method } from './batching/call-batcher';
import { type Lane } from './batching/write-lane';
import {
  BATCH_METHOD,
  encodeTransaction,
  transferOutcomes,
  TRANSACTION_METHOD,
  transactionOutcome,
} from './batching/transaction-codec';
import { type Caller, type CallLimits } from './transport/caller';
import { type UnaryMethod } from './transport/connection';
import { dryRunRequest, dryRunOutcomes } from './dry-run';
import { type NodeRoute } from './transport/node-route';
import { LedgerError } from './errors';
import { grantBalance } from './grant-messages';
import { type SeenPosition } from './seen-position';
import {
  accountHandle,
  accountSpecToWire,
  accountUpdateToWire,
  accountView,
  balanceView,
  type OutgoingConsistency,
  consistencyToWire,
  itemOutcome,
  ledgerToWire,
  accountsToWire,
  listRequest,
  openAccountOutcome,
  pointToWire,
  positionOf,
  transferPage,
  pageToWire,
  transferView,
  sideToWire,
} from './wire-views';
import {
  type AccountBalance,
  type AccountChange,
  type AccountHandle,
  type AccountInput,
  type AccountPage,
  type AccountView,
  type BalanceOptions,
  type BalanceView,
  type CallOptions,
  type Saga,
  type PathOptions,
  type SagaOptions,
  type DryRunInput,
  type DryRunOutcome,
  type BatchTransfer,
  type DryRunTransfer,
  type LabelChange,
  type ItemOutcome,
  type LedgerInput,
  type ListOptions,
  type ListTransfersOptions,
  type OpenAccountOutcome,
  type GetTransactionOptions,
  type GetTransferOptions,
  type ProofOptions,
  type ReadOptions,
  type ReadPosition,
  type Timed,
  type TransactionOutcome,
  type TransferOutcome,
  type TransferPage,
  type TransferView,
  type HoldPage,
  type ListHoldsOptions,
} from './types';
import {
  flowOutcome,
  followUpToWire,
  sendToWire,
  settlementOf,
  settleToWire,
  transactionView,
} from './flows/flow-messages';
import {
  type FlowOutcome,
  type FollowUpInput,
  type SendInput,
  type SettleInput,
  type Settlement,
  type TransactionView,
} from './flows/flow-types';
import { labelChangeToWire, labelsToWire } from './flows/label-messages';
import { printable } from './printable';

const LEDGER_SERVICE = clientDefinition('ledger.v1.Ledger');

export type FollowUpMethod = `${'Post' | 'Void' | 'Reverse'}Transaction`;

export class LedgerCalls {
  constructor(
    private readonly caller: Caller,
    private readonly seen: SeenPosition,
  ) {}

  createLedgers(ledgers: readonly LedgerInput[], options: Timed<CallOptions>): Promise<ItemOutcome[]> {
    return this.writeItems(options, LEDGER_SERVICE.CreateLedgers, { ledgers: ledgers.map(ledgerToWire) }, itemOutcome);
  }

  openAccounts(accounts: readonly AccountInput[], options: Timed<CallOptions>): Promise<OpenAccountOutcome[]> {
    const request = { accounts: accounts.map(accountSpecToWire) };
    return this.writeItems(options, LEDGER_SERVICE.OpenAccounts, request, openAccountOutcome);
  }

  updateAccounts(changes: readonly AccountChange[], options: Timed<CallOptions>): Promise<ItemOutcome[]> {
    const request = { accounts: changes.map(accountUpdateToWire) };
    return this.writeItems(options, LEDGER_SERVICE.UpdateAccounts, request, itemOutcome);
  }

  /**
   * Submits a transaction.
   * @param ids the ids of the transfers, in order
   */
  transaction(
    id: string,
    transfers: readonly DryRunTransfer[],
    ids: readonly string[],
    options: Timed<CallOptions>,
    partition: number | undefined,
  ): Promise<TransactionOutcome> {
    // This method is not async, because an async function would keep the transfers in memory while the call waits.
    const request = encodeTransaction(id, transfers, ids);
    const lane = this.laneOfTransaction(id, transfers);
    return this.caller.untilDecided(options, (limits) =>
      this.batchedWrite(limits, TRANSACTION_METHOD, request, partition, lane).then((response) => {
        this.seen.observe(response.token, response.offset);
        return transactionOutcome(response, id, ids);
      }),
    );
  }

  batch(transfers: readonly BatchTransfer[], options: Timed<CallOptions>): Promise<TransferOutcome[]> {
    const ids = transfers.map(({ id }) => id);
    return this.caller.untilAllDecided(options, async (plan) => {
      const response = await this.caller.unary(plan, BATCH_METHOD, transfers);
      this.seen.observe(response.token, response.offset);
      return transferOutcomes(response, ids).map((outcome, i) => {
        const balances = response.items[i]?.balances;
        return balances ? { ...outcome, balances } : outcome;
      });
    });
  }

  send(id: string, input: SendInput, options: Timed<CallOptions>, partition: number | undefined): Promise<FlowOutcome> {
    const request = LEDGER_SERVICE.Send.requestSerialize(sendToWire(id, input));
    const lane = this.laneOfSend(id, input);
    return this.caller.untilDecided(options, (limits) =>
      this.batchedWrite(limits, LEDGER_SERVICE.Send, request, partition, lane).then((response) => {
        this.recordPosition(response.position);
        return flowOutcome(response);
      }),
    );
  }

  async followUp(
    method: FollowUpMethod,
    id: string,
    transaction: string,
    input: FollowUpInput,
    options: Timed<CallOptions>,
  ): Promise<FlowOutcome> {
    const request = LEDGER_SERVICE[method].requestSerialize(followUpToWire(id, transaction, input));
    return this.caller.untilDecided(options, async (limits) => {
      const response = await this.batchedWrite(
        limits,
        LEDGER_SERVICE[method],
        request,
        this.caller.partitionOf({ reference: transaction }),
        this.caller.laneOf(id, () => [{ reference: transaction }]),
      );
      this.recordPosition(response.position);
      return flowOutcome(response);
    });
  }

  async settle(reservation: string, input: SettleInput, options: Timed<CallOptions>): Promise<Settlement> {
    const request = settleToWire(reservation, input);
    const partition = this.caller.partitionOf({ reference: reservation });
    return this.caller.untilDecided(options, async (limits) => {
      const plan = { ...limits, target: 'leader', kind: 'idempotent', partition } as const;
      const response = await this.caller.unary(plan, LEDGER_SERVICE.Settle, request);
      this.recordPosition(response.position);
      return settlementOf(response);
    });
  }

  async getTransaction(id: string, options: Timed<GetTransactionOptions>): Promise<TransactionView> {
    const request = { id, consistency: this.consistency(options), ...pageToWire(options) };
    const response = await this.batchedRead(
      options,
      LEDGER_SERVICE.GetTransaction,
      request,
      this.caller.partitionOf({ reference: id }),
    );
    this.recordPosition(response.position);
    return transactionView(response);
  }

  async labelTransfer(
    id: string,
    change: LabelChange,
    options: Timed<CallOptions>,
  ): Promise<TransferView & { readonly position: ReadPosition }> {
    const response = await this.write(
      options,
      LEDGER_SERVICE.LabelTransfer,
      { id, ...labelChangeToWire(change) },
      this.caller.partitionOf({ reference: id }),
    );
    return printable({ ...transferView(response.transfer), position: this.recordPosition(response.position) });
  }

  async labelTransaction(id: string, change: LabelChange, options: Timed<CallOptions>): Promise<TransactionView> {
    const response = await this.write(
      options,
      LEDGER_SERVICE.LabelTransaction,
      { id, ...labelChangeToWire(change) },
      this.caller.partitionOf({ reference: id }),
    );
    this.recordPosition(response.position);
    return transactionView(response);
  }

  async listHolds(account: string, options: Timed<ListHoldsOptions>): Promise<HoldPage> {
    const request = {
      ...accountsToWire(account, options),
      side: sideToWire(options.side),
      consistency: this.consistency(options),
      ...pageToWire(options),
    };
    const { transfers, next_page_token, position } = await this.read(options, LEDGER_SERVICE.ListHolds, request);
    return {
      transfers: transfers.map(transferView),
      nextPageToken: next_page_token,
      position: this.recordPosition(position),
    };
  }

  async dryRun(items: DryRunInput, options: Timed<ReadOptions>): Promise<DryRunOutcome> {
    const { request: baseRequest, ids } = dryRunRequest(items);
    const request = { ...baseRequest, consistency: this.consistency(options) };
    const response = await this.read(options, LEDGER_SERVICE.DryRun, request);
    const balances = response.balances.map(balanceView);
    return { ...dryRunOutcomes(response, ids), balances, position: this.recordPosition(response.position) };
  }

  async account(
    name: string,
    options: Timed<ReadOptions>,
  ): Promise<{ readonly account: AccountView; readonly balance: BalanceView; readonly position: ReadPosition }> {
    const request = { name, consistency: this.consistency(options) };
    const response = await this.batchedRead(
      options,
      LEDGER_SERVICE.GetAccount,
      request,
      this.caller.partitionOf({ payer: name }),
    );
    const { account, balance, position } = response;
    return { account: accountView(account), balance: balanceView(balance), position: this.recordPosition(position) };
  }

  async balance(name: string, options: Timed<BalanceOptions>): Promise<AccountBalance> {
    const at = pointToWire(options);
    const request: GetBalanceRequestOut = { account: name, consistency: this.consistency(options), at };
    const read = (): Promise<GetBalanceResponse> =>
      this.batchedRead(options, LEDGER_SERVICE.GetBalance, request, this.caller.partitionOf({ payer: name }));
    if (options.grants) {
      request.grants = true;
      const { balance, grants, position } = await this.caller.ifSupported(options, request, read);
      return { ...balanceView(balance), grants: grants.map(grantBalance), position: this.recordPosition(position) };
    }
    const response = await read();
    // Use `Object.assign`, because V8 is many times slower when a property follows an object spread.
    return Object.assign(balanceView(response.balance), { position: this.recordPosition(response.position) });
  }

  async balances(
    names: readonly string[],
    options: Timed<ReadOptions>,
  ): Promise<{ readonly balances: readonly BalanceView[]; readonly position: ReadPosition }> {
    const request = { accounts: [...names], consistency: this.consistency(options) };
    const response = await this.batchedRead(options, LEDGER_SERVICE.GetBalances, request);
    return { balances: response.balances.map(balanceView), position: this.recordPosition(response.position) };
  }

  async accountHandles(names: readonly string[], options: Timed<ReadOptions>): Promise<AccountHandle[]> {
    const request = { accounts: [...names], consistency: this.consistency(options) };
    const response = await this.batchedRead(options, LEDGER_SERVICE.GetBalances, request);
    this.recordPosition(response.position);
    return response.balances.flatMap((balance, i) => accountHandle(balance, names[i] ?? ''));
  }

  async getTransfer(
    id: string,
    options: Timed<GetTransferOptions>,
  ): Promise<TransferView & { readonly position: ReadPosition }> {
    const request = { id, consistency: this.consistency(options), ...pageToWire(options) };
    const response = await this.batchedRead(
      options,
      LEDGER_SERVICE.GetTransfer,
      request,
      this.caller.partitionOf({ reference: id }),
    );
    return printable({ ...transferView(response.transfer), position: this.recordPosition(response.position) });
  }

  async listTransfers(options: Timed<ListTransfersOptions>): Promise<TransferPage> {
    const request = { ...listRequest(options), consistency: this.consistency(options) };
    const method = options.subaccounts ? LEDGER_SERVICE.ListTransfersWithSubaccounts : LEDGER_SERVICE.ListTransfers;
    const response = await this.read(options, method, request);
    this.recordPosition(response.position);
    return transferPage(response);
  }

  async listAccounts(options: Timed<ListOptions>): Promise<AccountPage> {
    const { ledger, pageSize = 0, pageToken = '', prefix, pattern: namePattern } = options;
    const consistency = this.consistency(options);
    const filter = definedFields({
      min_posted: options.minPosted,
      max_posted: options.maxPosted,
      min_available: options.minAvailable,
      max_available: options.maxAvailable,
      order: options.order,
      grants: options.grants || undefined,
    });
    const byBalance = Object.keys(filter).length > 0 ? filter : undefined;
    const request = {
      page_size: pageSize,
      page_token: pageToken,
      ...definedFields({ ledger, name_prefix: prefix, name_pattern: namePattern, by_balance: byBalance }),
      overdrawn: options.overdrawn ?? false,
      ...(options.unswept && { unswept: true }),
      ...(options.withLateChanges && { with_late_changes: true }),
      labels: labelsToWire(options.labels),
      consistency,
    };
    const response = await this.caller.ifSupported(options, { ...request, namePattern, byBalance }, () =>
      this.read(options, LEDGER_SERVICE.ListAccounts, request),
    );
    return {
      accounts: response.accounts.map(({ account, balance, funds, late_changes: late }) => ({
        account: accountView(account),
        balance: balanceView(balance),
        ...(funds && { funds: { posted: funds.posted, available: funds.available } }),
        ...(late && {
          lateChanges: late.changes.map(({ effective_time: time, change }) => ({
            effectiveTime: Number(time),
            change,
          })),
        }),
      })),
      nextPageToken: response.next_page_token,
      position: this.recordPosition(response.position),
    };
  }

  async sagas(options: Timed<SagaOptions>): Promise<readonly Saga[]> {
    const request = {
      partition: options.partition ?? 0,
      ...definedFields({ id: options.id }),
      consistency: this.consistency(options),
    };
    const { sagas, position } = await this.read(options, LEDGER_SERVICE.ListSagas, request);
    this.recordPosition(position);
    return sagas.map(({ start, started_at, out_of_order, debit_account, credit_account, ...rest }) => ({
      ...rest,
      side: rest.side === 'payer' ? 'payer' : 'payee',
      start: Number(start),
      startedAt: Number(started_at),
      outOfOrder: out_of_order,
      debitAccount: debit_account,
      creditAccount: credit_account,
    }));
  }

  /**
   * Fetches an inclusion proof. Any server can provide the proof, because every server has the whole log and its own
   * signing key. Check the proof with `verifyProof`.
   */
  async proof(id: string, options: Timed<ProofOptions>): Promise<TransferProof> {
    const request = { id, consistency: this.consistency(options), whole_batch: options.wholeBatch ?? false };
    const response = await this.read(options, LEDGER_SERVICE.GetProof, request);
    const { batch, record, outcomes, path } = response;
    return { id: response.id, batch, record, outcomes, path, head: toSignedHead(response.head) };
  }

  /**
   * Fetches the hashes of a consistency proof.
   * @param to size of the newer log; with 0, the server signs a new head that covers everything it has applied
   */
  async consistencyHashes(from: number, to: number, options: Timed<PathOptions>): Promise<Continuation> {
    const { partition = 0 } = options;
    const request = { from_size: from, to_size: to, consistency: this.consistency(options), partition };
    const response = await this.read(options, LEDGER_SERVICE.GetConsistencyProof, request);
    return { path: response.path, ...(to === 0 && { newer: toSignedHead(response.head) }) };
  }

  private read<Request, Response>(
    options: CallLimits,
    method: UnaryMethod<Request, Response>,
    request: Request,
  ): Promise<Response> {
    const { signal, timeoutMs } = options;
    return this.caller.unary({ target: 'follower', kind: 'read', timeoutMs, signal }, method, request);
  }

  /**
   * Makes a write with retries. These writes are idempotent: a duplicate, identified by name or id, gets the original
   * result.
   */
  private write<Request, Response>(
    options: CallLimits,
    method: UnaryMethod<Request, Response>,
    request: Request,
    partition?: number,
  ): Promise<Response> {
    const { signal, timeoutMs } = options;
    return this.caller.unary({ target: 'leader', partition, kind: 'idempotent', timeoutMs, signal }, method, request);
  }

  /** Like `write`, for a request whose items each have a result, which may be a temporary one. */
  private writeItems<Request, Item, Outcome extends { readonly result: string }>(
    options: CallLimits,
    method: UnaryMethod<Request, { readonly results: readonly Item[]; readonly position: WirePosition | null }>,
    request: Request,
    outcomeOf: (item: Item) => Outcome,
  ): Promise<Outcome[]> {
    return this.caller.untilAllDecided(options, async (plan) => {
      const { results, position } = await this.caller.unary(plan, method, request);
      this.recordPosition(position);
      return results.map(outcomeOf);
    });
  }

  private batchedRead<Request, Response>(
    { signal, timeoutMs }: Timed<CallOptions>,
    method: MethodDefinition<Request, Response>,
    request: Request,
    partition?: number,
  ): Promise<Response> {
    return this.caller.batched(
      { target: 'follower', partition, kind: 'read', timeoutMs, signal },
      method,
      method.requestSerialize(request),
    );
  }

  /** This is a method of its own, because a closure in `transaction` would keep the transfers in memory. */
  private laneOfTransaction(id: string, transfers: readonly DryRunTransfer[]): Lane {
    return this.caller.laneOf(id, () =>
      transfers.flatMap((one) => [
        { payer: one.debitAccount, payerHandle: Number(one.debitHandle), reference: one.pendingId ?? one.reverses },
        { payer: one.creditAccount, payerHandle: Number(one.creditHandle) },
      ]),
    );
  }

  private laneOfSend(id: string, { from, to }: SendInput): Lane {
    return this.caller.laneOf(id, () => [...from, ...to].map(({ account }) => ({ payer: account })));
  }

  private batchedWrite<Response>(
    { signal, timeoutMs, attemptTimeoutMs, isUnderWay, attempts }: CallLimits,
    method: Method<Response>,
    request: Buffer,
    partition: number | undefined,
    lane: Lane,
  ): Promise<Response> {
    return this.caller.batched(
      {
        target: 'leader',
        partition,
        lane,
        kind: 'idempotent',
        timeoutMs,
        attemptTimeoutMs,
        isUnderWay,
        attempts,
        signal,
      },
      method,
      request,
    );
  }

  private consistency(options: ReadOptions): OutgoingConsistency {
    return consistencyToWire(options.consistency, this.seen.token);
  }

  private recordPosition(position: WirePosition | null): ReadPosition {
    const { token, offset } = positionOf(position);
    this.seen.observe(token, offset);
    return { token, offset };
  }
}

/**
 * Returns one server's signed head, which covers all entries that the server has applied. There is no failover, because
 * the head is a statement by that particular node.
 */
export async function signedHead(server: NodeRoute, partition: number, timeoutMs: number): Promise<SignedHead> {
  return toSignedHead(await server.unary(LEDGER_SERVICE.GetHead, { partition }, timeoutMs));
}

/** Like `signedHead`, but in the signed note format of a checkpoint. */
export async function checkpoint(server: NodeRoute, partition: number, timeoutMs: number): Promise<string> {
  return (await server.unary(LEDGER_SERVICE.GetCheckpoint, { partition }, timeoutMs)).checkpoint;
}

function toSignedHead(head: WireHead | null): SignedHead {
  if (head === null) throw new LedgerError('INTERNAL', 'MALFORMED_ANSWER', 'The answer has no head.');
  const { group, root, signature } = head;
  return {
    clusterId: head.cluster_id,
    nodeId: head.node_id,
    group,
    size: Number(head.size),
    root,
    nextOffset: Number(head.next_offset),
    time: Number(head.time),
    publicKey: head.public_key,
    signature,
  };
}
