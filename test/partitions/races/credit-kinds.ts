/** The kinds of calls that need rules version 8: with `up_to`, with grants, or with an amount in one of two ledgers. */
import { TransferKind } from '../../../src/proto/generated/ledger-v1';
import { nameBeside } from '../../support/name-beside';
import { type Call } from '../../support/service-calls';
import { type Draw } from './kinds';
import { type Scene, transfers } from './scene';

/** In the order of spending. The first does not exist when the race begins. */
const GRANTS = ['new', 'expiring', 'lasting'] as const;

function grantOf({ contested: { account } }: Scene, stem: (typeof GRANTS)[number]): string {
  return nameBeside(account, `${account}:${stem}`);
}

function opening(scene: Scene, stem: (typeof GRANTS)[number], terms: object): Call {
  const account = {
    name: grantOf(scene, stem),
    ledger: scene.ledger,
    grant: { of: scene.contested.account, ...terms },
  };
  return { method: 'OpenAccounts', request: { accounts: [account] } };
}

function otherThanOwner(scene: Scene): string[] {
  return scene.parties().filter((name) => name !== scene.contested.account);
}

/**
 * Gives the contested account two grants of 30, and sometimes an order that has used them.
 * @param expires_at in microseconds
 */
export function addGrants(scene: Scene, expires_at: number): void {
  const { bank, setup } = scene;
  const funding = { debit_account: bank, amount: '30' };
  scene.grants.push(...GRANTS.map((stem) => grantOf(scene, stem)));
  setup.push(
    opening(scene, 'lasting', {}),
    opening(scene, 'expiring', { expires_at }),
    transfers(...scene.grants.slice(1).map((name) => ({ ...funding, id: scene.name('fund'), credit_account: name }))),
  );
  if (scene.random.chance(0.3)) return;
  const [id, pending] = [scene.transactionId(), scene.random.chance(0.7)];
  const [from, to] = [[{ account: scene.contested.account, grants: true }], [{ account: otherThanOwner(scene)[0] }]];
  setup.push({ method: 'Send', request: { id, amount: '40', from, to, pending, ledger: scene.ledger } });
  scene.setTarget(pending ? 'held order' : 'order', id);
}

function send(scene: Scene, request: object): Call {
  const [pending, return_balances, force] = [0.25, 0.4, 0.1].map((chance) => scene.random.chance(chance));
  const id = scene.transactionId(pending ? 'held order' : 'order');
  return { method: 'Send', request: { id, ledger: scene.ledger, pending, return_balances, force, ...request } };
}

/** One payment takes each account up to this level, or nearly. */
function upTo(scene: Scene, account: string | undefined): object {
  return { account, up_to: scene.balance(110, 130, 160) };
}

/** These kinds need `addGrants`. */
export const GRANT_KINDS: Record<string, Draw> = {
  'spend-grants': (scene) => {
    const [payee, second] = otherThanOwner(scene);
    const rest = { account: second, share: 'remaining' };
    return send(scene, {
      amount: scene.pick(['10', '20', '40', '70', '130', 'all']),
      from: [{ account: scene.contested.account, grants: true }],
      to: scene.random.chance(0.7) ? [{ account: payee }] : [upTo(scene, payee), rest],
    });
  },
  'open-grant': (scene) => opening(scene, 'new', { priority: 0 }),
  'fund-grant': (scene) =>
    transfers({
      id: scene.transferId(),
      debit_account: otherThanOwner(scene)[0],
      credit_account: scene.pick([scene.grants[0], ...scene.grants]),
      amount: '20',
    }),
  'sweep-grant': (scene) =>
    send(scene, {
      amount: 'all',
      from: [{ account: scene.pick(scene.grants.slice(1)) }],
      to: [{ account: otherThanOwner(scene)[0] }],
    }),
  'charge-back': (scene) =>
    send(scene, {
      amount: scene.pick(['20', '40']),
      from: [{ account: scene.pick(scene.grants.slice(1)) }],
      to: [{ account: otherThanOwner(scene)[0] }],
      force: true,
    }),
  'block-grant': (scene) => {
    const account = scene.pick([scene.contested.account, ...scene.grants.slice(1)]);
    const change = scene.pick([{ closed: true }, { frozen: 'debits' }]);
    return { method: 'UpdateAccounts', request: { accounts: [{ account, ...change }] } };
  },
  'read-spendable': ({ contested: { account } }) => ({ method: 'GetBalance', request: { account, grants: true } }),
};

export const CREDIT_KINDS: Record<string, Draw> = {
  ...GRANT_KINDS,
  'up-to': (scene) => {
    const [payer, second, third] = otherThanOwner(scene);
    const to = [upTo(scene, scene.contested.account), ...(third ? [upTo(scene, third)] : [])];
    const from = [{ account: payer }];
    return scene.random.chance(0.4)
      ? send(scene, { amount: 'all', from, to })
      : send(scene, { amount: scene.amount(), from, to: [...to, { account: second, share: 'remaining' }] });
  },
  'delayed-refund': (scene) => {
    const [group, reverses, seller] = [scene.transactionId(), scene.transferId(), scene.contested.account];
    const sale = { id: reverses, debit_account: scene.bank, credit_account: seller, amount: '30', group, force: true };
    const back = { debit_account: seller, credit_account: scene.bank, kind: TransferKind.PENDING };
    scene.setup.push(transfers(sale, { ...sale, ...back, id: scene.transferId() }));
    return transfers({ id: scene.transferId(), reverses, amount: scene.maybe(0.6, ['10', '40']) });
  },
  'one-ledger': (scene) => {
    const method = scene.pick(['PostTransaction', 'VoidTransaction', 'ReverseTransaction', 'ReverseTransaction']);
    const transaction =
      method === 'ReverseTransaction' ? scene.target('exchange', 'held exchange') : scene.target('held exchange');
    const part = { amount: scene.pick(['7', '20', '30']), ledger: scene.pick([scene.ledger, scene.otherLedger]) };
    const keep_rest = method === 'PostTransaction' && scene.random.chance(0.7);
    return { method, request: { id: scene.transactionId(), transaction, keep_rest, ...part } };
  },
};

/** In a family with `midnight`, a grant expires. */
export const CREDIT_FAMILIES: readonly (readonly string[])[] = [
  ['up-to', 'up-to', 'plain', 'hold', 'refused', 'repeat'],
  ['up-to', 'up-to', 'post', 'void', 'reversal', 'open-account', 'read-balances'],
  ['spend-grants', 'spend-grants', 'plain', 'fund-grant', 'sweep-grant', 'repeat', 'read-spendable'],
  ['spend-grants', 'open-grant', 'fund-grant', 'read-spendable'],
  ['spend-grants', 'open-grant', 'repeat'],
  ['spend-grants', 'spend-grants', 'block-grant', 'spending-limit', 'limit', 'read-spendable'],
  ['spend-grants', 'capture', 'release', 'refund', 'read-spendable'],
  ['spend-grants', 'spend-grants', 'capture', 'open-grant', 'repeat', 'midnight'],
  ['spend-grants', 'charge-back', 'spending-limit', 'capture', 'release', 'fund-grant'],
  ['one-ledger', 'one-ledger', 'one-ledger', 'repeat'],
  ['delayed-refund', 'plain', 'repeat', 'read-balances'],
  ['sweep-grant', 'spend-grants', 'midnight'],
];
