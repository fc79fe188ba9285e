/** Draws one call of each kind that can take part in a race. */
import { LimitChange, TransferKind } from '../../../src/proto/generated/ledger-v1';
import { type Call } from '../../support/service-calls';
import { type Scene, transfers } from './scene';

/**
 * @param now the wall clock when the call is made, in microseconds
 * @param earlier the calls of the race that have been drawn already
 */
export type Draw = (scene: Scene, now: number, earlier: readonly Call[]) => Call;

const PARTS = ['10', '20', '30'];
const DAY = 86_400_000_000;

const ITEMS = {
  plain: (scene) => scene.payment('payment'),
  balancing: (scene) => ({ ...scene.payment('payment'), balancing: true }),
  conditional: (scene) => ({ ...scene.payment('payment'), conditions: scene.conditions() }),
  capped,
  hold: (scene) => ({ ...scene.payment('hold'), kind: TransferKind.PENDING, conditions: scene.conditions(0.1) }),
  post: (scene) => {
    const amount = scene.maybe(0.6, PARTS);
    return { ...holdChange(scene, TransferKind.POST), amount, keep_rest: !!amount && scene.random.chance(0.6) };
  },
  void: (scene) => holdChange(scene, TransferKind.VOID),
  adjust: (scene) => ({ ...holdChange(scene, TransferKind.ADJUST), amount: scene.amount() }),
  reversal: (scene) => ({
    reverses: scene.target('payment'),
    id: scene.transferId(),
    amount: scene.maybe(0.6, PARTS),
    conditions: scene.conditions(0.1),
  }),
} satisfies Record<string, (scene: Scene) => object>;

/** A payment whose condition holds for one such payment, but not for two. */
function capped(scene: Scene): object {
  const { account, position } = scene.contested;
  const other = scene.parties().find((name) => name !== account);
  const [debit_account, credit_account] = position === 0 ? [account, other] : [other, account];
  const limit = position === 0 ? { posted_gte: scene.balance(50) } : { posted_lte: scene.balance(150) };
  return {
    ...scene.payment('payment'),
    debit_account,
    credit_account,
    amount: '30',
    conditions: [{ account, ...limit }],
  };
}

/** A payment that the payer's partition accepts, and that the payee's refuses. */
function refusedPayment(scene: Scene): Call {
  const payee = { name: scene.name('full'), ledger: scene.ledger, max_balance: '0' };
  scene.setup.push({ method: 'OpenAccounts', request: { accounts: [payee] } });
  return transfers({ ...scene.payment(), debit_account: scene.contested.account, credit_account: payee.name });
}

function holdChange(scene: Scene, kind: number): object {
  const pending_id = scene.target('hold');
  const id = scene.transferId(kind === TransferKind.POST ? 'payment' : undefined);
  return { id, kind, pending_id, conditions: scene.conditions(0.1) };
}

function transaction(scene: Scene): Call {
  const group = scene.transactionId('order');
  const members = Array.from({ length: scene.pick([1, 2, 2, 2, 3]) }, (_, index) => ({
    ...(scene.maybe(0.4, Object.values(ITEMS)) ?? ITEMS.plain)(scene),
    group,
    group_conditions: scene.conditions(index === 0 ? 0.15 : 0),
  }));
  return transfers(...members);
}

function send(scene: Scene, amount: string): Call {
  const pending = scene.random.chance(0.25);
  const id = scene.transactionId(pending ? 'held order' : 'order');
  const labels = scene.random.chance(0.2) ? scene.labels() : [];
  return {
    method: 'Send',
    request: { id, amount, ...scene.sides(), pending, labels, conditions: scene.conditions(0.2) },
  };
}

function followUp(scene: Scene, method: string, transaction: string): Call {
  const amount = scene.maybe(0.5, PARTS);
  const keep_rest = method === 'PostTransaction' && !!amount && scene.random.chance(0.6);
  const conditions = scene.conditions(0.1);
  return { method, request: { id: scene.transactionId(), transaction, amount, keep_rest, conditions } };
}

function update(scene: Scene, change: object): Call {
  return {
    method: 'UpdateAccounts',
    request: { accounts: [{ account: scene.parties()[scene.random.below(2)], ...change }] },
  };
}

/** Whether the call is a write that a retry repeats without a second effect. */
export function hasId({ method }: Call): boolean {
  return /^(CreateTransfers|Send|(Post|Void|Reverse)Transaction)$/.test(method);
}

export function isRead({ method }: Call): boolean {
  return /^(Get|List)/.test(method);
}

/** Draws a different request, of either kind, with the id of an earlier one. */
function sameId(scene: Scene, earlier: Call | undefined): Call {
  const first = earlier?.request.transfers?.[0];
  const id = first ? first.group : earlier?.request.id;
  if (earlier && scene.random.chance(0.4))
    return id
      ? transfers({ ...scene.payment(), id })
      : { method: 'Send', request: { ...send(scene, scene.amount()).request, id: first.id } };
  if (!id || (first && scene.random.chance(0.3)))
    return transfers({ ...scene.payment(), ...(first && { id: first.id }) });
  if (scene.random.chance(0.5)) return transfers({ ...scene.payment(), group: id }, { ...scene.payment(), group: id });
  return { method: 'Send', request: { ...send(scene, scene.amount()).request, id } };
}

export const KINDS: Record<string, Draw> = {
  ...Object.fromEntries(Object.entries(ITEMS).map(([kind, item]) => [kind, (scene) => transfers(item(scene))])),
  backdated: (scene, now) =>
    scene.random.chance(0.5)
      ? transfers({ ...scene.payment(), effective_time: now - DAY })
      : { method: 'Send', request: { ...send(scene, scene.amount()).request, effective_time: now - DAY } },
  refused: refusedPayment,
  transaction,
  send: (scene) => send(scene, scene.amount()),
  'send-all': (scene) => send(scene, 'all'),
  capture: (scene) => followUp(scene, 'PostTransaction', scene.target('held order')),
  release: (scene) => followUp(scene, 'VoidTransaction', scene.target('held order')),
  refund: (scene) => followUp(scene, 'ReverseTransaction', scene.target('order', 'held order')),
  label: (scene) => {
    const change = scene.random.chance(0.8) ? { labels: scene.labels() } : { delete_labels: ['k'] };
    return { method: 'LabelTransfer', request: { id: scene.target('payment', 'hold'), ...change } };
  },
  limit: (scene) =>
    update(
      scene,
      scene.pick([
        { min_change: LimitChange.SET, min_balance: scene.balance(-50, 50, 100) },
        { max_change: LimitChange.SET, max_balance: scene.balance(70, 100, 150) },
        scene.pick([{ min_change: LimitChange.NONE }, { max_change: LimitChange.NONE }]),
      ]),
    ),
  'open-account': (scene) => {
    const account = { name: scene.unopened, ledger: scene.ledger, max_balance: scene.maybe(0.5, ['50']) };
    return { method: 'OpenAccounts', request: { accounts: [account] } };
  },
  'close-account': (scene) => update(scene, { closed: scene.random.chance(0.9) }),
  'close-period': ({ ledger }, now) => ({ method: 'ClosePeriod', request: { ledger, before: now } }),
  repeat: (scene, _, earlier) => ({ ...(earlier.find(hasId) ?? transaction(scene)) }),
  'same-id': (scene, _, earlier) => sameId(scene, earlier.find(hasId)),
  'read-account': (scene) => ({ method: 'GetAccount', request: { name: scene.parties()[scene.random.below(2)] } }),
  'read-balances': ({ accounts, bank, unopened }) => ({
    method: 'GetBalances',
    request: { accounts: [...accounts, bank, unopened] },
  }),
  'read-transfer': (scene) => ({
    method: 'GetTransfer',
    request: { id: scene.maybe(0.7, scene.transferIds) ?? scene.target('payment', 'hold') },
  }),
  'read-transaction': (scene) => ({
    method: 'GetTransaction',
    request: { id: scene.maybe(0.5, scene.transactionIds) ?? scene.target('order', 'held order') },
  }),
};

/** Among the kinds of a race, this one makes a hold expire in addition to the calls. */
export const EXPIRY = 'expiry';

/** Kinds that compete for the same things. Half of all races stay within one such family. */
export const FAMILIES: readonly (readonly string[])[] = [
  ['plain', 'conditional', 'capped', 'refused', 'send-all'],
  ['plain', 'balancing', 'conditional', 'send', 'send-all', 'transaction'],
  ['plain', 'conditional', 'limit', 'close-account', 'open-account', 'read-account', 'read-balances'],
  ['hold', 'post', 'void', 'adjust', 'label', 'read-transfer'],
  ['post', 'void', 'adjust', 'read-transfer', 'read-balances', EXPIRY],
  ['reversal', 'label', 'read-transfer'],
  ['capture', 'release', 'refund', 'read-transaction'],
  ['plain', 'send', 'backdated', 'close-period'],
  ['plain', 'send', 'transaction', 'repeat', 'same-id'],
];
