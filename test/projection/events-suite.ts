import { NamedSchema } from '../../src/projection/schema/named-schema';
import { createUnionViews, schemaOf } from '../../src/projection/schema/union-schema';
import { type LedgerEvent } from '../../src/proto/event-types';
import { EventLedger, transfersOf } from '../events/event-ledger';
import { SEED, calls, scenes } from '../events/random-calls';
import { makeTestDatabase, type TestDatabase } from './databases';
import { logOf } from './partition-log';
import { CLUSTER, RunningProjector } from './running-projector';

let place: TestDatabase;

function rowOf(event: LedgerEvent): object {
  const { type, data } = event;
  if ('name' in data) return { type, account: data.name };
  const transfers = transfersOf(event).map(
    ({ id, from, to, kind, result, amount_moved, amount_held, amount_released }) =>
      result === 'ok' ? { id, from, to, kind, amount_moved, amount_held, amount_released } : { id, kind },
  );
  return { type, transfers, ...('id' in data && { request_id: data.id, result: data.result }) };
}

describe('the view of events', () => {
  beforeAll(async () => {
    place = await makeTestDatabase('postgres');
  });
  afterEach(() => place.empty());
  afterAll(() => place.remove());

  test.each([1, 4])(
    `SQL has the events of the API, with %i partitions (LEDGER_SEED=${SEED} npm test -- test/projection/restores-and-rebuilds.test.ts)`,
    async (partitions) => {
      const ledger = new EventLedger(partitions);
      const expiring = scenes.map(({ accounts: [bank, a, b] }) => ({
        method: 'Send',
        request: {
          id: `held ${bank}`,
          amount: '2',
          pending: true,
          timeout_ms: 60_000,
          from: [{ account: a, max: '1' }, { account: bank }],
          to: [{ account: b }],
        },
      }));
      await ledger.run(...calls, ...expiring);
      await ledger.untilIdle();
      await ledger.expireAfter(7_200_000);
      await ledger.untilIdle();
      const events = (await ledger.events()).filter(
        (event) =>
          event.type === 'account.opened' || (transfersOf(event).length > 0 && !event.type.endsWith('labelled')),
      );
      await ledger.finish();
      for (let partition = 0; partition < partitions; partition++) {
        const log = logOf(ledger, partition);
        const open = async () => new NamedSchema(await place.open(), schemaOf(partition, partitions));
        const projector = new RunningProjector({ open }, log, CLUSTER, 'one', partition);
        await projector.reaches(log.lastIndex).finally(() => projector.stop());
      }
      const database = await place.open();
      try {
        if (partitions > 1) await createUnionViews(database, partitions);
        const { rows } = await database.table('SELECT id, to_jsonb(e)::text FROM ledger.events e');
        expect(rows.map(([id]) => id).sort()).toEqual(events.map(({ id }) => id).sort());
        expect(Object.fromEntries(rows.map(([id, row]) => [id, JSON.parse(row!)]))).toMatchObject(
          Object.fromEntries(events.map((event) => [event.id, rowOf(event)])),
        );
      } finally {
        await database.close();
      }
    },
  );
});
