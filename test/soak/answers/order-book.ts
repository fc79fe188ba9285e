/** Places orders, remembers what their callers were told, and compares that with the books. */
import { isDeepStrictEqual } from 'node:util';
import type { LedgerClient } from '../../../src/client';
import type { Answer, Driver, Request } from '../../languages/driver';
import type { Findings } from '../findings';
import { BATCH_STEP, type Effect, NO_EFFECT, type Step } from './scripts';

export const LEDGER = 'EUR';
export const STREAM = 'notes';
export const PAYERS = ['t:a', 't:b', 't:c', 't:d', 't:e'];
const END_OF_STREAM = 'end';

/** The manual's rule is written out again here, so that a wrong catalogue cannot excuse a wrong answer. */
function endingOf(driver: Driver, { error, refused }: Answer): 'done' | 'not done' | 'unknown' {
  const name = ((error ?? refused) as string | undefined)?.toUpperCase();
  if (name === undefined) return 'done';
  const ofOneAttempt = ['http', 'grpc'].includes(driver.name) ? ['CONNECTION_LOST', 'INTERNAL'] : [];
  return ['OUTCOME_UNKNOWN', 'TRANSFER_UNDER_WAY', ...ofOneAttempt].includes(name) ? 'unknown' : 'not done';
}

export interface Order {
  readonly id: string;
  readonly payer: string;
  readonly driver: Driver;
  readonly client: string;
  readonly told: string[];
  lastCall: string;
  /** The state after the writes that were called done, and the one after a further write with an unknown ending. */
  certain: Effect;
  possible?: Effect;
  isStopped: boolean;
}

export class OrderBook {
  readonly endings = { done: 0, 'not done': 0, unknown: 0 };
  /** How often each reason or refusal occurred. */
  readonly failures = new Map<string, number>();
  private readonly orders: Order[] = [];
  /** The orders whose payees have been opened in advance. */
  private readonly preparedIds: string[] = [];
  private idCount = 0;

  constructor(private readonly findings: Findings) {}

  /** Opens the payees of the next orders. Any further payments are refused, which is checked like every other answer. */
  async prepare(operator: LedgerClient<'return'>, count: number): Promise<void> {
    const ids = Array.from({ length: count - this.preparedIds.length }, () => this.newId());
    if (ids.length === 0) return;
    const outcomes = await operator.openAccounts(ids.map((id) => ({ name: `t:${id}`, ledger: LEDGER })));
    this.preparedIds.push(...ids.filter((_, i) => outcomes[i]!.result === 'ok'));
  }

  /** Makes the writes of a script until one of them is not called done. */
  async place(driver: Driver, client: string, script: readonly Step[]): Promise<Order> {
    const order = this.open(driver, client, script[0]![0].call === 'open');
    for (const step of script) {
      this.record(order, step, await driver.call(requestOf(order, step), () => undefined));
      if (order.isStopped) break;
    }
    return order;
  }

  /** Places several orders with one call, and returns the first. */
  async placeBatch(driver: Driver, client: string, count: number): Promise<Order> {
    const orders = Array.from({ length: count }, () => this.open(driver, client));
    const requests = orders.map((order) => requestOf(order, BATCH_STEP));
    const answer = await driver.call({ ...requests[0]!, orders: requests }, () => undefined);
    orders.forEach((order, i) =>
      this.record(order, BATCH_STEP, answer.error ? answer : (answer.items as Answer[])[i]!),
    );
    return orders[0]!;
  }

  async compare(reader: LedgerClient<'return'>): Promise<void> {
    const records = await countRecords(reader);
    const accounts = new Map<string, Partial<Effect>>();
    for await (const { account, balance } of reader.iterateAccounts({ prefix: 't:', pageSize: 1_000 }))
      accounts.set(account.name, {
        exists: true,
        posted: Number(balance.posted),
        pending: Number(balance.creditsPending),
        frozen: account.frozen === 'all',
      });
    for (const { id, driver, client, told, lastCall, certain, possible } of this.orders) {
      const found = { ...NO_EFFECT, ...accounts.get(`t:${id}`), records: records.get(id) ?? 0 };
      if (lastCall.startsWith('label')) {
        const { labels } = await (lastCall === 'label' ? reader.getTransfer(id) : reader.getTransaction(id));
        found.labelled = labels?.checked !== undefined;
      }
      if (![certain, possible].some((effect) => isDeepStrictEqual(effect, found)))
        this.findings.add(
          'answer',
          `${id} of ${driver.name} (${client}) got ${told.join(', ')}, but the books have ${JSON.stringify(found)}`,
        );
    }
    for (const [ending, count] of Object.entries(this.endings))
      if (count === 0) this.findings.add('coverage', `no write ended as ${ending}`);
  }

  private newId(): string {
    return `order-${++this.idCount}`;
  }

  private open(driver: Driver, client: string, opensPayee = false): Order {
    const prepared = opensPayee ? undefined : this.preparedIds.shift();
    const payer = PAYERS[this.orders.length % PAYERS.length]!;
    const certain = { ...NO_EFFECT, exists: prepared !== undefined };
    const order = {
      id: prepared ?? this.newId(),
      payer,
      driver,
      client,
      told: [],
      lastCall: '',
      certain,
      isStopped: false,
    };
    this.orders.push(order);
    return order;
  }

  private record(order: Order, [{ call }, effect]: Step, answer: Answer): void {
    const ending = endingOf(order.driver, answer);
    const failure = (answer.error ?? answer.refused) as string | undefined;
    this.endings[ending] += 1;
    order.lastCall = call;
    order.told.push(`${call}: ${failure ? JSON.stringify(answer) : 'ok'}`);
    if (ending === 'done') order.certain = { ...order.certain, ...effect };
    if (ending === 'unknown') order.possible = { ...order.certain, ...effect };
    if (failure === undefined) return;
    order.isStopped = true;
    this.failures.set(failure, (this.failures.get(failure) ?? 0) + 1);
    if (['UNEXPECTED', 'DRIVER_EXITED', 'CLIENT_CLOSED'].includes(failure))
      this.findings.add('caller', `${order.driver.name} got ${order.told.join(', ')}`);
  }
}

function requestOf({ id, payer, client, told }: Order, [request]: Step): Request {
  const payee = `t:${id}`;
  return {
    client,
    id: told.length === 0 || request.call.startsWith('label') ? id : `${id}-${told.length}`,
    of: id,
    from: payer,
    to: payee,
    fee: 'fees',
    account: payee,
    accounts: [payee],
    // In a post, void or reversal of a transaction, it would be the ledger of the amount.
    ...(!/^(?:post|void|reverse)Transaction$/.test(request.call) && { ledger: LEDGER }),
    stream: STREAM,
    value: id,
    ...request,
  };
}

async function countRecords(reader: LedgerClient<'return'>): Promise<Map<string, number>> {
  const counts = new Map<string, number>();
  await reader.stream(STREAM).produce(END_OF_STREAM, { idempotencyKey: END_OF_STREAM });
  for await (const record of reader.stream(STREAM).consume()) {
    const id = record.value.toString();
    if (id === END_OF_STREAM) break;
    counts.set(id, (counts.get(id) ?? 0) + 1);
  }
  return counts;
}
