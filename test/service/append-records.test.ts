import { NodeError } from '../../src/errors/node-error';
import { type Committed, type GroupPort, type SubmitRequest } from '../../src/group/node-port';
import { iterateChunks } from '../../src/log/chunk';
import { decodeProducedRecord, NO_KEY, type ProducedRecord } from '../../src/log/produced-record';
import { fullAccess } from '../../src/security/access';
import { appendRecords } from '../../src/service/write';
import { contextOf } from '../support/service-calls';
import { SingleNodePort } from '../support/single-node-port';

const record = (text: string): ProducedRecord => ({ value: Buffer.from(text), key: NO_KEY, idempotencyKey: text });
const refused = (reason: NodeError['reason']): NodeError => new NodeError(reason, 'no');

/** A fake port whose log already has the records a and c, at offsets 10 and 12. */
function port(): { readonly calls: string[]; submit(request: SubmitRequest): Promise<Committed> } {
  const known = new Map([
    ['a', 10],
    ['c', 12],
  ]);
  let next = 20;
  const calls: string[] = [];
  return {
    calls,
    submit: async ({ chunk, count }) => {
      const texts = iterateChunks(chunk).flatMap((one) =>
        Array.from({ length: one.count }, (_, i) => decodeProducedRecord(one.record(i)).value.toString()),
      );
      calls.push(texts.join(''));
      if (texts.includes('x')) throw refused('SEQUENCE_GAP');
      const repeats = texts.filter((text) => known.has(text));
      if (repeats.length > 0 && count > 1) throw refused('PARTLY_REPEATED');
      const baseOffset = known.get(texts[0]!) ?? next;
      if (repeats.length === 0) next += count;
      const rest = { index: 1, term: 1, time: 0, outcomes: Buffer.alloc(0), leader: 'a' };
      return { ...rest, baseOffset, ...(repeats.length > 0 && { replayed: true }) };
    },
  };
}

const { ledger } = new SingleNodePort().backend;
const append = (to: ReturnType<typeof port>, ...texts: string[]) =>
  appendRecords(
    { ledger },
    { group: 0, port: to as unknown as GroupPort },
    texts.map(record),
    contextOf(1_000, fullAccess()),
  );

test('new records are appended together', async () => {
  const log = port();
  expect(await append(log, 'd', 'e')).toEqual([
    { offset: 20, replayed: false },
    { offset: 21, replayed: false },
  ]);
  expect(log.calls).toEqual(['de']);
});

test('if some are known, each gets its own offset', async () => {
  const log = port();
  expect(await append(log, 'a', 'b', 'c')).toEqual([
    { offset: 10, replayed: true },
    { offset: 20, replayed: false },
    { offset: 12, replayed: true },
  ]);
  expect(log.calls).toEqual(['abc', 'a', 'b', 'c']);
});

test('other refusals go to the caller', async () => {
  await expect(append(port(), 'x', 'd')).rejects.toMatchObject({ reason: 'SEQUENCE_GAP' });
});
