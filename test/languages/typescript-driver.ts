import { setTimeout as pause } from 'node:timers/promises';
import {
  decodeLedgerRecord,
  LedgerClient,
  LedgerError,
  packTransfers,
  type RecordView,
  type ResultingBalance,
  type SpendingLimit,
} from '../../src/client';
import { definedFields } from '../../src/platform/values';
import { type LedgerEvent } from '../../src/proto/event-types';
import { type Answer, type Driver, type Request } from './driver';

type Call = (client: LedgerClient, request: Request, emit: (item: string) => void) => Promise<object | void>;

interface Outcome {
  readonly replayed: boolean;
  readonly amountMoved?: string;
  readonly balances?: readonly (ResultingBalance & { readonly spendable?: string })[];
  readonly transfers?: readonly { readonly amountMoved?: string }[];
}

function decided(outcome: Outcome): Answer {
  const { replayed, transfers = [outcome] } = outcome;
  const balances = (outcome.balances ?? []).map((b) => [
    b.account,
    [b.posted, b.available ?? 'unlimited', b.spendable ?? []].flat().join(' '),
  ]);
  return { replayed, moved: transfers.map((leg) => leg.amountMoved), balances: Object.fromEntries(balances) };
}

/** Describes a refusal as the other clients do. */
function refusalOf({ result, outcome, outcomes }: LedgerError): Answer {
  let index = outcomes?.findIndex((item) => item.result !== 'ok') ?? 0;
  if (outcome && 'failed' in outcome) index = outcome.failed ?? 0;
  if (outcome && 'transactions' in outcome) index = outcome.transactions.length - 1;
  return { refused: result, index };
}

/** Returns a produced value, or the name of the account that a ledger record opens. */
function textOf({ type, value }: RecordView): string {
  return type === 0 ? value.toString() : String(decodeLedgerRecord(value).fields.name ?? '');
}

function limitsOf(amount: string | undefined): { spendingLimits?: SpendingLimit[] } {
  if (amount === undefined) return {};
  return { spendingLimits: amount === 'none' ? [] : [{ amount, count: 20, per: 'day', timeZone: 'Europe/Berlin' }] };
}

const transactionsOf = ({ account }: Request) => ({ accounts: [account], types: ['transaction.*'] as const });

function eventText({ data }: LedgerEvent): string {
  if (!('transfers' in data)) return '';
  const amount = data.requested?.amount ?? data.transfers[0]!.amount_moved;
  return [data.id, amount, ...(data.balances ?? []).map(({ posted }) => posted).sort()].join(' ');
}

const followUpOf = ({ id, amount, ledger, share, divide, force, returnBalances }: Request) => ({
  id,
  ...definedFields({ amount, share }),
  ledger,
  divide,
  force,
  returnBalances,
});

const CALLS: Record<string, Call> = {
  close: (c) => c.close(),
  createLedger: (c, r) => c.createLedgers([{ code: r.ledger, scale: 2 }]).then(() => ({})),
  open: (c, { accounts, ledger, unlimited, dailyLimit }) =>
    c
      .openAccounts(
        accounts.map((name) => ({ name, ledger, ...limitsOf(dailyLimit), ...(unlimited && { minBalance: null }) })),
      )
      .then(() => ({})),
  openGrant: (c, { account, ledger, of, expiresAt, priority }) =>
    c.openAccounts([{ name: account, ledger, grant: { of, expiresAt, priority } }]).then(() => ({})),
  closeAccount: (c, { account }) => c.updateAccounts([{ account, closed: true }]).then(() => ({})),
  update(c, { account, frozen, locked, dailyLimit }) {
    const limits = dailyLimit === 'default' ? { spendingLimits: dailyLimit } : limitsOf(dailyLimit);
    return c.updateAccounts([{ account, ...definedFields({ frozen, locked }), ...limits }]).then(() => ({}));
  },
  transfer(c, { id, from, to, amount, pending, labels, floor, force, returnBalances }) {
    const conditions = floor && { if: [{ account: from, postedLessHoldsGte: floor }] };
    const details = { id, labels, force, returnBalances, ...conditions };
    return c[pending ? 'hold' : 'transfer']({ debitAccount: from, creditAccount: to, amount, ...details }).then(
      decided,
    );
  },
  post: (c, { of, id, amount, force, from, to }) =>
    c.post(of, { id, ...definedFields({ amount }), force, debitAccount: from, creditAccount: to }).then(decided),
  adjust: (c, { of, amount }) => c.adjust(of, { amount }).then(decided),
  void: (c, { of }) => c.void(of).then(decided),
  reverse: (c, { of, amount }) => c.reverse(of, definedFields({ amount })).then(decided),
  transaction(c, { id, from, to, fee, amount, force, returnBalances }) {
    const transfers = [
      { debitAccount: from, creditAccount: to, amount },
      { debitAccount: from, creditAccount: fee, amount: '1' },
    ];
    return c.transaction({ id, transfers, force, returnBalances }).then(decided);
  },
  send(c, { id, from, to, fee, amount, pending = false, keep, grants, backup, max, upTo, force, returnBalances }) {
    const shares = [
      { account: to, share: '90%', ...definedFields({ max, upTo }) },
      { account: fee, share: 'remaining' },
    ];
    return c
      .send({
        id,
        amount,
        pending,
        from: [{ account: from, ...definedFields({ keep }), grants }, ...(backup ? [{ account: backup }] : [])],
        to: shares,
        force,
        returnBalances,
      })
      .then(decided);
  },
  async batch(c, { orders }) {
    const transfers = orders.flatMap(({ id, from, to, fee, amount }: Request) =>
      [to, fee].map((creditAccount, i) => ({
        id: `${id}.${i}`,
        transaction: id,
        debitAccount: from,
        creditAccount,
        amount,
      })),
    );
    const outcomes = await c.batch(transfers).catch((error: LedgerError) => {
      if (error.result === undefined) throw error;
      return error.outcomes!;
    });
    const ofOrders = outcomes.filter((_, i) => i % 2 === 0);
    return { items: ofOrders.map(({ result }) => (result === 'ok' ? {} : { refused: result })) };
  },
  async rows(c, { from, to, amount }) {
    const [payer, payee] = await c.accountHandles([from, to]);
    const row = {
      debitHandle: BigInt(payer!.handle),
      creditHandle: BigInt(payee!.handle),
      amountMinor: 100n * BigInt(amount),
    };
    await c.submitRows(packTransfers([row]));
  },
  postTransaction: (c, r) => c.postTransaction(r.of, followUpOf(r)).then(decided),
  voidTransaction: (c, r) => c.voidTransaction(r.of, followUpOf(r)).then(decided),
  reverseTransaction: (c, r) => c.reverseTransaction(r.of, followUpOf(r)).then(decided),
  async settle(c, { of, amount, from, to, fee, max, upTo, grants, labels }) {
    const shares = [
      { account: to, share: '90%', ...definedFields({ max, upTo }) },
      { account: fee, share: 'remaining' },
    ];
    const parties = from && { from: [{ account: from, grants }], to: fee ? shares : [{ account: to }] };
    const { posted, sent, replayed, transactions } = await c.settle(of, { cost: amount, labels, ...parties });
    return { posted, sent, replayed, ids: transactions.map(({ id }) => id) };
  },
  label: (c, r) => c.labelTransfer(r.id, r.labels),
  labelTransaction: (c, r) => c.labelTransaction(r.id, r.labels),
  createStream: (c, { stream, partitions, retentionMs }) => c.createStream(stream, partitions, { retentionMs }),
  setRetention: (c, { stream, retentionMs }) => c.stream(stream).setRetention({ retentionMs }),
  produce: (c, r) => c.stream(r.stream).produce(r.value, { key: r.value, idempotencyKey: r.id }),
  balance: (c, r) => c.balance(r.account, r.ownWrites ? { consistency: 'at-least' } : {}),
  async grants(c, r) {
    const { spendable, grants = [] } = await c.balance(r.account, { grants: true });
    return { spendable, grants: grants.map((g) => [g.account, g.expiresAt ?? 0, g.priority, g.posted, g.spendable]) };
  },
  balances: async (c, r) => ({ posted: (await c.balances(r.accounts)).balances.map((balance) => balance?.posted) }),
  async account(c, r) {
    const { closed, frozen, freezeLocked, grant, spendingLimits = [] } = (await c.account(r.account)).account;
    return {
      closed,
      frozen,
      freezeLocked,
      grant: grant && [grant.of, grant.expiresAt ?? 0, grant.priority, grant.expired],
      left: spendingLimits.map((l) => `${l.amountLeft} ${l.countLeft} ${l.timeZone}`),
    };
  },
  getTransfer: (c, r) => c.getTransfer(r.id),
  getTransaction: (c, r) =>
    c.getTransaction(r.id).then(({ posted, netTotals }) => ({ posted, netPosted: netTotals?.posted })),
  async accounts(c, r, emit) {
    for await (const { account } of c.iterateAccounts({
      ...definedFields({ prefix: r.prefix, overdrawn: r.overdrawn, unswept: r.unswept }),
      pageSize: 2,
    }))
      emit(account.name);
  },
  async byBalance(c, { ledger, prefix, floor }, emit) {
    const options = {
      ...definedFields({ ledger, prefix, minAvailable: floor }),
      order: '-available',
      pageSize: 1,
    } as const;
    for await (const { account, funds } of c.iterateAccounts(options))
      emit(`${account.name} ${funds!.posted} ${funds!.available}`);
  },
  async holds(c, r, emit) {
    for await (const { id } of c.iterateHolds(r.account, { side: 'debit', pageSize: 1 })) emit(id);
  },
  async statement(c, { account, labels }, emit) {
    for await (const { entry } of c.iterateTransfers({ ...definedFields({ account, labels }), pageSize: 2 }))
      emit(entry!.change);
  },
  async watch(c, r, emit) {
    for await (const { balances } of c.watchBalances([r.account])) emit(balances[0]!.posted);
  },
  async listEvents(c, r) {
    const { events, nextCursor, hasMore } = await c.events.list({
      ...transactionsOf(r),
      after: r.after,
      newestFirst: r.newestFirst,
    });
    return { types: events.map(({ type }) => type), next: nextCursor, hasMore };
  },
  async watchEvents(c, r, emit) {
    for await (const event of c.events.watch(transactionsOf(r))) emit(eventText(event));
  },
  async joinEvents(c, r, emit) {
    for await (const event of c.events.join(r.consumer, transactionsOf(r))) emit(eventText(event));
  },
  async consume(c, r, emit) {
    for await (const record of c.stream(r.stream).consume()) emit(textOf(record));
  },
  async join(c, { stream, consumer, start, failAt, delayMs }, emit) {
    for await (const record of c.stream(stream).join(consumer, { start })) {
      if (textOf(record) === failAt) break;
      if (delayMs) await pause(delayMs);
      emit(textOf(record));
    }
  },
};

export function typescriptDriver(): Driver {
  const clients = new Map<string, LedgerClient>();
  return {
    name: 'typescript',
    async call(request, onItem) {
      const { call, client, addresses, tokenFile, ...options } = request;
      try {
        if (call !== 'connect') return { ...(await CALLS[call]!(clients.get(client)!, request, onItem)) };
        clients.set(client, await LedgerClient.connect({ ...options, addresses, accessTokenFile: tokenFile }));
        return {};
      } catch (error) {
        if (!(error instanceof LedgerError)) throw error;
        return error.result ? refusalOf(error) : { error: error.reason, message: error.message, id: error.id };
      }
    },
    async stop() {
      for (const client of clients.values()) await client.close();
    },
  };
}
