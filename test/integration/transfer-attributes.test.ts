/** Checks every entry of TRANSFER_ATTRIBUTES in every API, including the places that name the attributes by hand. */
import { randomUUID } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { LedgerClient, type TransferInput } from '../../src/client';
import { resultName } from '../../src/ledger/commands/result-codes';
import {
  attributesByKey,
  attributesByName,
  TRANSFER_ATTRIBUTES,
  type TransferAttribute,
} from '../../src/ledger/commands/transfer-attributes';
import { ledger } from '../cli/ledger/run-command';
import { ClusterInProcess, STEADY } from '../support/cluster-process';
import { start, type TestPostgres } from '../support/postgres';

const TIMEOUT_MS = 240_000;
const PAYMENT = { debitAccount: 'funding', creditAccount: 'Alice', amount: '1' };
const PAYMENT_JSON = { from: 'funding', to: 'Alice', amount: '1' };

const dayOf = (attribute: TransferAttribute): string => `2024-01-${10 + TRANSFER_ATTRIBUTES.indexOf(attribute)}`;
const valueOf = (attribute: TransferAttribute): number => Date.parse(dayOf(attribute)) * 1000;
const BY_KEY = attributesByKey(valueOf);
const BY_NAME = attributesByName(valueOf);

const folder = mkdtempSync(join(tmpdir(), 'transfer-attributes-'));
let postgres: TestPostgres;
let cluster: ClusterInProcess;
let client: LedgerClient<'return'>;

const url = (path: string): string => `http://${cluster.nodes[0]!.addresses.http}/api/v1/${path}`;
const payment = (id: string): TransferInput => ({ id, ...PAYMENT, ...BY_KEY });

async function command(args: string[], stdin = ''): Promise<string> {
  const result = await ledger([...args, '--addr', cluster.addresses[0]!], { stdin });
  if (result.exitCode !== 0) throw new Error(`ledger ${args.join(' ')} failed: ${result.stderr}`);
  return result.stdout;
}

beforeAll(async () => {
  postgres = await start();
  cluster = await ClusterInProcess.start({ nodes: 1, database: postgres.url, flags: STEADY });
  client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: TIMEOUT_MS, refusals: 'return' });
  await client.openAccounts([
    { name: 'funding', ledger: 'USD', minBalance: null },
    { name: 'Alice', ledger: 'USD' },
  ]);
}, TIMEOUT_MS);

afterAll(async () => {
  await client?.close();
  await cluster?.close();
  await postgres?.stop();
  rmSync(folder, { recursive: true });
}, TIMEOUT_MS);

const OPTIONS = Object.entries(BY_NAME).map(([name, value]) => `--${name.replaceAll('_', '-')}=${value}`);
const jsonOf = (id: string): string => JSON.stringify({ request_id: id, ...PAYMENT_JSON, ...BY_NAME });

test.each<[string, (id: string) => Promise<unknown>]>([
  ['a batch of the client', (id) => client.transfer(payment(id))],
  ['a transaction of the client', (id) => client.transaction({ transfers: [payment(id)] })],
  [
    'HTTP',
    (id) =>
      fetch(url('transfers'), { method: 'POST', headers: { 'content-type': 'application/json' }, body: jsonOf(id) }),
  ],
  ['ledger transfer', (id) => command(['transfer', 'funding', 'Alice', '1', '--id', id, ...OPTIONS])],
  ['ledger transaction', (id) => command(['transaction'], jsonOf(id))],
  ['ledger import', (id) => command(['import', '-', '--refused', join(folder, 'refused')], `${jsonOf(id)}\n`)],
])(
  'attributes that are sent through %s are stored',
  async (_api, send) => {
    const id = randomUUID();
    await send(id);
    expect(await client.getTransfer(id)).toMatchObject(BY_KEY);
  },
  TIMEOUT_MS,
);

test(
  'every API returns the attributes',
  async () => {
    const id = randomUUID();
    await client.transfer(payment(id));
    expect(await (await fetch(url(`transfers/${id}`))).json()).toMatchObject(BY_NAME);
    expect((await client.listTransfers({ ids: [id] })).transfers).toMatchObject([BY_KEY]);
    const shown = await command(['lookup', id]);
    const exported = (await command(['transfers', '--output', 'csv'])).split('\n').find((line) => line.includes(id));
    for (const attribute of TRANSFER_ATTRIBUTES) {
      expect(shown).toMatch(new RegExp(`${attribute.label} +${dayOf(attribute)}`));
      expect(exported).toContain(dayOf(attribute));
      const { rows } = await client.sql(`SELECT ${attribute.name} FROM ledger.transfer_history WHERE id = '${id}'`);
      expect(JSON.stringify(rows)).toContain(dayOf(attribute));
    }
  },
  TIMEOUT_MS,
);

test.each(TRANSFER_ATTRIBUTES)(
  'an id that is used again with another $name is refused',
  async ({ key, conflict }) => {
    const transfer = payment(randomUUID());
    await client.transfer(transfer);
    expect(await client.transfer(transfer)).toMatchObject({ result: 'ok', replayed: true });
    expect(await client.transfer({ ...transfer, [key]: BY_KEY[key] + 1 })).toMatchObject({
      result: resultName(conflict),
    });
  },
  TIMEOUT_MS,
);
