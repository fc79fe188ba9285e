/** One step for each kind of command. A step makes its call, updates the model, and says which pages may have to wait. */
import { randomUUID } from 'node:crypto';
import { type LedgerClient, packTransfers } from '../../../src/client';
import { type SeededRandom } from '../../support/seeded-random';
import { eventually, until } from '../../support/until';
import { ACCOUNTS, COLOURS, FIRST_MINIMUM, type PageModel, type Row } from './page-model';

export interface Touched {
  readonly accounts: readonly string[];
  readonly colours: readonly string[];
  /** A new account, whose page is read too. */
  readonly opened?: string;
}

export interface Scene {
  readonly client: LedgerClient<'return'>;
  readonly model: PageModel;
  readonly random: SeededRandom;
  /** Whether the two accounts are in different partitions. */
  readonly crosses: boolean;
  readonly from: string;
  readonly to: string;
  readonly newId: () => string;
  /** Posts to the HTTP API, and expects success. */
  readonly post: (path: string, body: object) => Promise<unknown>;
}

/** The first function prepares the step. The pages are read after it, and again after the second function. */
export type Step = (scene: Scene) => Promise<() => Promise<Touched>> | (() => Promise<Touched>);

export const NOTHING: Touched = { accounts: [], colours: [] };
export const EVERYTHING: Touched = { accounts: ACCOUNTS, colours: COLOURS };
const EXPIRY_MS = 1_000;

const ok = async (outcome: Promise<{ readonly result: string }>): Promise<void> =>
  expect((await outcome).result).toBe('ok');
const ofOlderRow = ({ from, to }: Scene): Touched => ({ accounts: [from, to], colours: COLOURS });

function draw({ random, from, to, newId }: Scene) {
  const [id, moved, colour] = [newId(), 2 + random.below(50), random.pick(COLOURS)];
  return {
    input: { id, debitAccount: from, creditAccount: to, amount: String(moved), labels: { colour } },
    row: { name: id, kind: 'plain', from, to, moved, colour },
    touched: { accounts: [from, to], colours: [colour] },
  };
}

async function pay(scene: Scene): Promise<Row> {
  const { input, row } = draw(scene);
  await ok(scene.client.transfer(input));
  return scene.model.add(row);
}

async function hold(scene: Scene, timeoutMs = 3_600_000): Promise<Row & { hold: NonNullable<Row['hold']> }> {
  const { input, row } = draw(scene);
  await ok(scene.client.hold({ ...input, timeoutMs }));
  const held = { status: 'pending', amount: row.moved };
  return Object.assign(scene.model.add({ ...row, kind: 'pending', moved: 0 }), { hold: held });
}

/** A follow-up has another colour, so that its own labels do not lead to the transfer that it changes. */
function followUp({ newId }: Scene, { colour, from, to }: Row) {
  const [id, other] = [newId(), COLOURS.find((one) => one !== colour)!];
  return { input: { id, labels: { colour: other } }, row: { name: id, from, to, colour: other } };
}

async function send(scene: Scene): Promise<Row[]> {
  const { client, model, from, to } = scene;
  const { input, row } = draw(scene);
  const third = ACCOUNTS.find((name) => name !== from && name !== to)!;
  const payees = [
    { account: to, amount: '1' },
    { account: third, amount: String(row.moved - 1) },
  ];
  await ok(
    client.send({ id: input.id, labels: input.labels, amount: input.amount, from: [{ account: from }], to: payees }),
  );
  return [model.add({ ...row, moved: 1 }), model.add({ ...row, to: third, moved: row.moved - 1 })];
}

const ofRows = (rows: readonly Row[]): Touched => ({
  accounts: rows.flatMap(({ from, to }) => [from, to]),
  colours: rows.flatMap(({ colour }) => colour ?? []),
});

const MONEY_STEPS: Record<string, Step> = {
  payment: (scene) => async () => ofRows([await pay(scene)]),
  hold: (scene) => async () => ofRows([await hold(scene)]),
  send: (scene) => async () => ofRows(await send(scene)),
  transaction: (scene) => async () => {
    const [id, there, back] = [scene.newId(), draw(scene), draw({ ...scene, from: scene.to, to: scene.from })];
    await ok(scene.client.transaction({ id, transfers: [there.input, back.input] }));
    return ofRows([there, back].map(({ row }) => scene.model.add({ ...row, name: id })));
  },
  'packed row':
    ({ client, model, from, to }) =>
    async () => {
      const [id, [debit, credit]] = [randomUUID(), await client.accountHandles([from, to])];
      await client.submitRows(
        packTransfers([
          {
            id,
            debitHandle: debit!.handle,
            creditHandle: credit!.handle,
            amountMinor: 3n * 10n ** BigInt(debit!.scale),
          },
        ]),
      );
      return ofRows([model.add({ name: id, kind: 'plain', from, to, moved: 3 })]);
    },
  refusal: (scene) => async () => {
    const { input, touched } = draw(scene);
    expect((await scene.client.transfer({ ...input, amount: '9000000' })).result).not.toBe('ok');
    return { ...touched, colours: [] };
  },
  async retry(scene) {
    const { input, row } = draw(scene);
    await ok(scene.client.transfer(input));
    scene.model.add(row);
    return () => ok(scene.client.transfer(input)).then(() => NOTHING);
  },
};

const changeOfHold =
  (action: 'post' | 'void' | 'adjust', change: (held: NonNullable<Row['hold']>) => number): Step =>
  async (scene) => {
    const pending = await hold(scene);
    return async () => {
      const { input, row } = followUp(scene, pending);
      await ok(scene.client[action](pending.name, action === 'adjust' ? { ...input, amount: '77' } : input));
      scene.model.add({ ...row, kind: action, moved: change(pending.hold) });
      return ofOlderRow(scene);
    };
  };

const FOLLOW_UP_STEPS: Record<string, Step> = {
  post: changeOfHold('post', (held) => Object.assign(held, { status: 'posted' }).amount),
  void: changeOfHold('void', (held) => ((held.status = 'voided'), 0)),
  adjustment: changeOfHold('adjust', (held) => ((held.amount = 77), 0)),
  async expiry(scene) {
    const { client, model, from, to } = scene;
    const pending = await hold(scene, EXPIRY_MS);
    return async () => {
      await eventually(
        'the expiry',
        async () => (await client.getTransfer(pending.name)).hold?.status === 'expired' || undefined,
      );
      // The payee's partition learns of it later. A list with subaccounts waits for every record.
      const payees = { account: to, subaccounts: true, newestFirst: true, pageSize: 1 };
      if (scene.crosses)
        await until('the release', async () => (await client.listTransfers(payees)).transfers[0]?.kind === 'expiry');
      pending.hold.status = 'expired';
      model.add({ name: '', kind: 'expiry', from, to, moved: 0 });
      return ofOlderRow(scene);
    };
  },
  async reversal(scene) {
    const paid = await pay(scene);
    return async () => {
      const { input, row } = followUp(scene, paid);
      await ok(scene.client.reverse(paid.name, input));
      paid.reversals++;
      scene.model.add({ ...row, kind: 'reversal', from: paid.to, to: paid.from, moved: paid.moved });
      return ofOlderRow(scene);
    };
  },
  async 'refund of a send'(scene) {
    const legs = await send(scene);
    return async () => {
      const { input, row } = followUp(scene, legs[0]!);
      await ok(scene.client.reverseTransaction(legs[0]!.name, input));
      for (const leg of legs) {
        leg.reversals++;
        scene.model.add({ ...row, kind: 'reversal', from: leg.to, to: leg.from, moved: leg.moved });
      }
      return { ...ofRows(legs), colours: COLOURS };
    };
  },
  async 'new labels'(scene) {
    const paid = await pay(scene);
    return async () => {
      const { labels } = followUp(scene, paid).input;
      await scene.client.labelTransfer(paid.name, labels);
      paid.colour = labels.colour;
      return ofOlderRow(scene);
    };
  },
};

export const OTHER_STEPS: Record<string, Step> = {
  'new account':
    ({ client, newId }) =>
    async () => {
      const name = newId();
      const [outcome] = await client.openAccounts([{ name, ledger: 'USD', minBalance: String(FIRST_MINIMUM) }]);
      expect(outcome?.result).toBe('ok');
      return { ...NOTHING, opened: name };
    },
  'new limit':
    ({ client, model, from }) =>
    async () => {
      const minimum = (model.minimums.get(from) ?? FIRST_MINIMUM) - 1;
      await ok(client.updateAccounts([{ account: from, minBalance: String(minimum) }]).then(([first]) => first!));
      model.minimums.set(from, minimum);
      return { accounts: [from], colours: [] };
    },
  'new ledger':
    ({ post, newId }) =>
    () =>
      post('/ledgers', { code: newId().toUpperCase(), scale: 2 }).then(() => EVERYTHING),
  chart:
    ({ post, newId }) =>
    () =>
      post('/ledgers/USD/chart', { strict: false, accounts: [{ pattern: `${newId()}:*`, type: 'asset' }] }).then(
        () => EVERYTHING,
      ),
  close:
    ({ post, newId }) =>
    () =>
      post('/ledgers/USD/close', { before: new Date(Date.UTC(2020, 0, Number(newId().slice(1)))).toISOString() }).then(
        () => EVERYTHING,
      ),
  'produced record':
    ({ client }) =>
    () =>
      client.produce('note').then(() => NOTHING),
  'new leader':
    ({ client }) =>
    () =>
      client.transferLeadership().then(() => NOTHING),
  'system commands':
    ({ client, newId }) =>
    async () => {
      const name = newId();
      await client.createStream(name);
      await client.deleteStream(name);
      return NOTHING;
    },
};

export const STEPS: Readonly<Record<string, Step>> = { ...MONEY_STEPS, ...FOLLOW_UP_STEPS, ...OTHER_STEPS };
