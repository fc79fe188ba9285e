/** The kinds of calls that use controls. They are apart from KINDS, because older rules refuse them. */
import { TransferKind } from '../../../src/proto/generated/ledger-v1';
import { CREDIT_KINDS } from './credit-kinds';
import { type Draw, EXPIRY, KINDS } from './kinds';
import { type Scene, transfers } from './scene';

/** Draws a call of one of these kinds, with further fields. */
function withFields(kinds: readonly string[], fields: (scene: Scene) => object): Draw {
  return (scene, now, earlier) => {
    const { method, request } = KINDS[scene.pick(kinds)]!(scene, now, earlier);
    const added = fields(scene);
    return request.transfers
      ? transfers(...request.transfers.map((item: object) => ({ ...item, ...added })))
      : { method, request: { ...request, ...added } };
  };
}

/** The payee has no limits, so only the payer decides the result. */
const spend: Draw = (scene) => {
  const [{ account }, { bank }] = [scene.contested, scene];
  const amount = scene.pick(['30', '40', '50']);
  if (scene.random.chance(0.7))
    return transfers({
      ...scene.payment(),
      debit_account: account,
      credit_account: bank,
      amount,
      kind: scene.maybe(0.3, [TransferKind.PENDING]),
    });
  const to = [
    { account: bank, share: '50%', max: '10' },
    { account: bank, share: 'remaining' },
  ];
  return { method: 'Send', request: { id: scene.transactionId(), amount, from: [{ account }], to } };
};

export const CONTROL_KINDS: Record<string, Draw> = {
  spend,
  'spending-limit': (scene) => {
    const limits = [{ per: 'day', time_zone: 'Europe/Berlin', amount: scene.amount() }];
    return {
      method: 'UpdateAccounts',
      request: { accounts: [{ account: scene.contested.account, spending_limits: { limits }, replace_limits: true }] },
    };
  },
  freeze: ({ contested: { account, position } }) => ({
    method: 'UpdateAccounts',
    request: { accounts: [{ account, frozen: position === 0 ? 'debits' : 'credits' }] },
  }),
  forced: withFields(['plain', 'plain', 'hold', 'reversal', 'send', 'capture', 'refund'], () => ({ force: true })),
  'forced-post': withFields(['post'], (scene) => ({ force: true, amount: scene.amount() })),
  // The hold that it names may be placed, refused or ended by another call of the race, or not at all.
  clearing: (scene, _, earlier) => {
    const hold = earlier
      .flatMap(({ request }) => request.transfers ?? [])
      .find(({ kind }) => kind === TransferKind.PENDING);
    const { id: pending_id, debit_account, credit_account } = hold ?? scene.payment();
    return transfers({
      ...scene.payment('payment'),
      debit_account,
      credit_account,
      pending_id,
      kind: TransferKind.POST,
      force: true,
    });
  },
  'forced-capture': withFields(['capture'], () => ({ force: true })),
  share: withFields(['capture', 'release', 'refund'], (scene) => ({
    amount: undefined,
    share: scene.pick(['50%', '1/3']),
  })),
  'in-order': withFields(['capture', 'release', 'refund'], () => ({ divide: 'in_order' })),
  'with-balances': withFields(['plain', 'plain', 'post', 'send', 'transaction'], () => ({ return_balances: true })),
  keep: withFields(['send', 'send-all'], (scene) => ({
    from: [{ account: scene.contested.account, keep: scene.balance(20, 50) }],
    to: [{ account: scene.bank }],
  })),
  'less-holds': withFields(['plain', 'hold'], (scene) => ({
    conditions: [{ account: scene.contested.account, posted_less_holds_gte: scene.balance(10, 40, 70) }],
  })),
  'label-transaction': (scene) => ({
    method: 'LabelTransaction',
    request: { id: scene.target('order', 'held order'), labels: scene.labels() },
  }),
};

/** Among the kinds of a race, this one lets the day end in addition to the calls. */
export const MIDNIGHT = 'midnight';

/** In a family with `spend`, the accounts have spending limits. */
export const CONTROL_FAMILIES: readonly (readonly string[])[] = [
  ['spend', 'spend', 'refused', 'void', 'adjust', 'release', 'spending-limit', 'transaction'],
  ['spend', MIDNIGHT],
  ['plain', 'send', 'post', 'freeze', 'forced'],
  ['plain', 'refused', 'forced', 'forced-post', 'limit', 'read-balances'],
  ['forced-post', 'forced-post', 'void', 'read-transfer', 'read-balances', EXPIRY],
  ['plain', 'refused', 'with-balances', 'keep', 'less-holds', 'repeat'],
  ['hold', 'clearing', 'clearing', 'plain', 'repeat', 'read-balances'],
  ['forced-capture', 'share', 'in-order', 'refund', 'release', 'read-transaction'],
  ['plain', 'send', 'conditional', 'limit', 'read-balances', EXPIRY],
  ['label-transaction', 'label-transaction', 'capture', 'refund', 'read-transaction'],
];

export const ALL_KINDS: Record<string, Draw> = { ...KINDS, ...CONTROL_KINDS, ...CREDIT_KINDS };
export const KIND_NAMES = [...Object.keys(ALL_KINDS), EXPIRY, MIDNIGHT];
