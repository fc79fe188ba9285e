import { NodeError } from '../../src/errors/node-error';
import { DEFAULT_LIMITS } from '../../src/group/limits';
import { formatId } from '../../src/ledger/commands/identifiers';
import { burnsId, ResultCode, resultName } from '../../src/ledger/commands/result-codes';
import { fullAccess } from '../../src/security/access';
import { ANONYMOUS } from '../../src/security/caller';
import type { CallContext } from '../../src/service/call-context';
import { failureOfCall } from '../../src/service/call-failure';
import { ApiError } from '../../src/service/errors';
import { followUp } from '../../src/service/transactions/follow-up';
import {
  type DecidedTransaction,
  type WriteServices,
  isOk,
  partiesOf,
} from '../../src/service/transactions/run-transaction';
import { send } from '../../src/service/transactions/send';
import { infoOf, ItemError } from '../../src/service/ledger/item-error';
import { RefusalQuota } from '../../src/service/ledger/refusal-quota';
import { TransferWrites } from '../../src/service/write';
import { endingOfId } from '../support/not-done-writes';
import type { SeededRandom } from '../support/seeded-random';
import type { CrossTransferClientWorld } from './cross-transfer-client';
import { violated } from './violation';
import { MILLISECOND } from './virtual-time';
import { NET_AMOUNTS_VERSION } from '../../src/ledger/commands/versions';

const MAX_DEADLINE_MS = 1_500;
/** While faults are being injected, a request is deferred to the end of the run after this many attempts. */
const MAX_ATTEMPTS = 6;
const DEFAULTS = {
  code: 0,
  user_data: '0',
  metadata: Buffer.alloc(0),
  effective_time: '0',
  force: false,
  return_balances: false,
  labels: [],
  conditions: [],
  dry_run: false,
};
/** These results tell the client to retry the request. */
const UNDECIDED: readonly string[] = [ResultCode.TRANSFER_UNDER_WAY, ResultCode.PARTITION_UNAVAILABLE].map(resultName);

interface FlowRequest {
  readonly id: string;
  /** Minor units; undefined for a refund of a share, or of everything that is left. */
  readonly amount: bigint | undefined;
  readonly isShare?: boolean;
  /** The send that this request refunds. */
  readonly refunds?: Sale;
  readonly call: (services: WriteServices, context: CallContext) => Promise<DecidedTransaction>;
  /** The answer that every retry must get. */
  answer?: string;
  /** Set if the client has heard that nothing was done, and never tries again. */
  isAbandoned?: boolean;
}

interface Sale {
  readonly id: string;
  /** What each leg has moved and not given back yet, by its id. */
  readonly left: Map<string, bigint>;
  isCleared: boolean;
}

/** A client that makes sends from and to several partitions, and refunds each of them in concurrent parts. */
export class RefundClient {
  private readonly requests: FlowRequest[] = [];
  private readonly sales = new Map<string, Sale>();
  /** The newest rules that a node has been seen to use. */
  private rulesVersion = 0;

  constructor(
    private readonly world: CrossTransferClientWorld,
    private readonly random: SeededRandom,
  ) {}

  async run(stopped: () => boolean): Promise<void> {
    const { random } = this;
    while (!stopped()) {
      await this.world.requests.time.sleep(random.below(200 * MILLISECOND));
      const payment = this.newSend();
      await this.submit(payment, MAX_ATTEMPTS);
      const sale = this.sales.get(payment.id);
      if (!sale) continue;
      const part = (): bigint | undefined => (random.chance(0.2) ? undefined : BigInt(1 + random.below(60)));
      const refunds = Array.from({ length: 1 + random.below(3) }, () => this.newRefund(sale, part()));
      await Promise.all([...refunds, refunds[0]!].map((refund) => this.submit(refund, MAX_ATTEMPTS)));
    }
  }

  /** Repeats every request until it has a result, and checks that a refund of the rest has left nothing behind. */
  async finish(): Promise<boolean> {
    await Promise.all(this.requests.map((request) => this.submit(request, Infinity)));
    for (const { id, left, isCleared } of this.sales.values()) {
      if (isCleared && [...left.values()].some((amount) => amount !== 0n))
        violated('refunds', `${id} was refunded completely, and its legs have ${[...left.values()].join()} left`);
    }
    return true;
  }

  private newSend(): FlowRequest {
    const { accounts } = this.world;
    const { bank, customers } = this.pick(accounts);
    const sources = [this.pick(this.random.chance(0.5) ? customers : this.pick(accounts).customers), bank];
    const payees = accounts.flatMap((partition) => partition.customers).filter((name) => !sources.includes(name));
    const [id, amount] = [`flow-${this.requests.length}`, BigInt(3 + this.random.below(100))];
    const from = sources.map((account) => ({ account, ...(account !== bank && { max: '0.20' }) }));
    const to = ['2/3', '1/7', 'remaining'].map((share) => ({ account: this.pick(payees), share }));
    // No bank has that much, so this condition adds steps without changing the result.
    const conditions = this.random.chance(0.3) ? [{ account: this.pick(accounts).bank, posted_lte: '1000000' }] : [];
    const fields = {
      ...DEFAULTS,
      id,
      amount: decimalOf(amount),
      from,
      to,
      conditions,
      pending: false,
      timeout_ms: '0',
    };
    return this.add({ id, amount, call: (services, context) => send(services, { ...fields, ledger: 'USD' }, context) });
  }

  private newRefund(sale: Sale, amount: bigint | undefined): FlowRequest {
    const id = `flow-${this.requests.length}`;
    const fields = { ...DEFAULTS, id, transaction: sale.id, keep_rest: false };
    const usesRules6 = amount !== undefined && this.rulesVersion >= NET_AMOUNTS_VERSION;
    const isShare = usesRules6 && this.random.chance(0.25);
    const request = {
      ...fields,
      ...(amount !== undefined && (isShare ? { share: `${amount}%` } : { amount: decimalOf(amount) })),
      ...(usesRules6 && this.random.chance(0.3) && { divide: 'in_order' }),
    };
    const call: FlowRequest['call'] = (services, context) => followUp(services, 'reverse', request, context);
    return this.add({ id, amount: isShare ? undefined : amount, isShare, refunds: sale, call });
  }

  private add(request: FlowRequest): FlowRequest {
    this.requests.push(request);
    return request;
  }

  private async submit(request: FlowRequest, attempts: number): Promise<void> {
    const { nodes, requests, history } = this.world;
    for (let left = attempts; left > 0 && !request.isAbandoned; left -= 1) {
      const workMs = 20 + this.random.below(MAX_DEADLINE_MS);
      const isRetry = request.answer !== undefined;
      const node = this.pick(nodes.filter(({ duty }) => duty !== 'spare'));
      const [deny, context] = [history.writes.begin([request.id]), contextOf(workMs)];
      const attempt = await requests.attempt(node, workMs + 50, ({ service: { ledger } }) => {
        this.rulesVersion = Math.max(this.rulesVersion, ledger.reader.rulesVersion());
        const transfers = new TransferWrites(ledger, DEFAULT_LIMITS, new RefusalQuota());
        return request
          .call({ ledger, transfers }, context)
          .catch((error: unknown) => throwAsNodeError(failureOfCall(error, context.budget)));
      });
      if (attempt.kind === 'refused') deny(attempt.reason);
      if (attempt.kind === 'answer') {
        const { name } = infoOf(attempt.value.outcome);
        if (endingOfId(name) === 'not done') deny(name);
        if (!UNDECIDED.includes(name)) return this.answered(request, attempt.value, isRetry);
      }
      // A retry would hide the effect of an attempt that was wrongly reported as not done.
      request.isAbandoned ||= history.writes.isDenied(request.id) && this.random.chance(0.5);
      await requests.time.sleep(this.random.below(150 * MILLISECOND));
    }
  }

  /** @param isRetry whether the request had a final answer when this attempt began */
  private answered(request: FlowRequest, { outcome, legs }: DecidedTransaction, isRetry: boolean): void {
    const made = legs.flatMap((leg) =>
      leg.outcome instanceof ItemError || !isOk(leg.outcome) ? [] : [{ ...leg.outcome, leg }],
    );
    const answer = [
      infoOf(outcome).name,
      ...made.map(({ amountMoved, offset }) => `${amountMoved} at ${offset}`),
    ].join();
    this.world.trace.add('refunds', `${request.id}: ${answer}`);
    const { id, amount, refunds: sale, answer: first } = request;
    // A concurrent attempt may have been refused for a reason that does not use up the id.
    const isFinal = !(outcome instanceof ItemError) && (isOk(outcome) || burnsId(outcome.result));
    if (first !== undefined && first !== answer && (isFinal || isRetry))
      violated('idempotency', `${id} was first ${first}, and then ${answer}`);
    if (first !== undefined || !isFinal) return;
    request.answer = answer;
    if (!isOk(outcome)) return;
    const total = made.reduce((sum, { amountMoved }) => sum + amountMoved, 0n);
    if (total !== (amount ?? total)) violated('results', `${id} moved ${total}, not ${amount}`);
    const left = sale?.left ?? new Map<string, bigint>();
    for (const { leg, amountMoved } of made) {
      const [payer, payee] = partiesOf(leg);
      this.world.history.count({ id: formatId(leg.command.id), payer, payee }, amountMoved);
      const original = formatId(leg.command.kind === 'refer' ? leg.command.to : leg.command.id);
      left.set(original, sale ? left.get(original)! - amountMoved : amountMoved);
      if (left.get(original)! < 0n) violated('refunds', `${id} gave back more than ${original} had left`);
    }
    if (sale) sale.isCleared ||= amount === undefined && !request.isShare;
    else this.sales.set(id, { id, left, isCleared: false });
  }

  private pick<T>(values: readonly T[]): T {
    return values[this.random.below(values.length)]!;
  }
}

/** The call seems to have arrived long ago, so that the node does not pause on the real clock to try a refund again. */
function contextOf(workMs: number): CallContext {
  const budget = { stepMs: workMs, graceMs: Infinity, progress: { hasWritten: false } };
  return { caller: ANONYMOUS, access: fullAccess(), quotaOwner: '', budget, receivedAt: -MAX_DEADLINE_MS - 1_000 };
}

function throwAsNodeError(error: unknown): never {
  // This node has not applied the switch of the rules yet.
  if (error instanceof ApiError && error.reason === 'RULES_TOO_OLD') throw new NodeError('NOT_READY', error.message);
  throw error instanceof ApiError && error.reason === 'OUTCOME_UNKNOWN'
    ? new NodeError(error.reason, error.message)
    : error;
}

function decimalOf(cents: bigint): string {
  return `${cents / 100n}.${String(cents % 100n).padStart(2, '0')}`;
}
