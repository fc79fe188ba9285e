/** Feeds with generated filters, which pause at any point, deliver every event that they should. */
import { yieldToEventLoop } from '../../src/platform/waiting';
import { type EventMessage } from '../../src/service/events/event-content';
import { type EventCriteria } from '../../src/service/events/event-filter';
import { listEvents } from '../../src/service/events/list-events';
import { LiveEvents } from '../../src/service/events/live-events';
import { watchEvents } from '../../src/service/events/watch-events';
import { BodyLimit } from '../../src/webhooks/body-limit';
import { RequestWindow, type SendResult } from '../../src/webhooks/request-window';
import { type WebhookEvent } from '../../src/webhooks/webhook-event';
import { EventLedger, filterOf, readerOf } from '../events/event-ledger';
import { createLedger, openAccount } from '../ledger/ledger-under-test';
import { pay } from '../partitions/funded-partitions';
import { SeededRandom } from '../support/seeded-random';
import { testSeed } from '../support/test-seed';
import { testSize } from '../support/test-size';
import { until } from '../support/until';

const SEED = testSeed('LEDGER_SEED');
/** Every filter includes this account, whose payment ends the test. */
const LAST = 'the:very:last:payer';

/** Returns all sequences of one to three of these segments. */
function namesOf(segments: readonly string[]): string[] {
  const extend = (names: readonly string[]) => names.flatMap((name) => segments.map((last) => `${name}:${last}`));
  return [...segments, ...extend(segments), ...extend(extend(segments))];
}

const NAMES = [...namesOf(['a', 'ab']), 'a:', ':a', 'a::ab', 'a:a:a:a'];
const PATTERNS = namesOf(['a', 'ab', '*']);

/** Every pattern alone, and some together with other criteria. */
function drawFilters(random: SeededRandom): EventCriteria[] {
  const mixed = Array.from({ length: testSize(16, 100) }, () => ({
    accounts: random.chance(0.3) ? [] : [LAST, random.pick(PATTERNS), random.pick(PATTERNS), random.pick(NAMES)],
    ledgers: random.pick([[], ['A'], ['A', 'B']]),
    types: random.pick([[], ['transfer.*'], ['account.opened', 'transfer.*']]),
  }));
  return [...PATTERNS.map((pattern) => ({ accounts: [LAST, pattern], ledgers: [], types: [] })), ...mixed];
}

/** The rules of docs/events.md, written without the product's code. */
function isWanted({ accounts, ledgers, types }: EventCriteria, { type, account, transfer }: EventMessage): boolean {
  const allows = (patterns: readonly string[], text: string): boolean =>
    patterns.length === 0 || patterns.some((pattern) => new RegExp(`^${pattern.replaceAll('*', '[^:]+')}$`).test(text));
  const names = account ? [account.name] : [transfer!.debit_account, transfer!.credit_account];
  return (
    allows(types, type) &&
    allows(ledgers, (account ?? transfer)!.ledger) &&
    names.some((name) => allows(accounts, name))
  );
}

async function pause(random: SeededRandom): Promise<void> {
  while (random.chance(0.6)) await yieldToEventLoop();
}

/** Follows a stream to the last payment. After any event, the reader may pause, or reconnect with the event's cursor. */
async function watched({ ledger }: EventLedger, criteria: EventCriteria, random: SeededRandom): Promise<string[]> {
  const query = { after: '', filter: filterOf(criteria), pageSize: 1 + random.below(4) };
  const ids: string[] = [];
  for (;;) {
    const pages = await watchEvents(ledger, { ...query }, readerOf(), undefined);
    connection: for await (const { events } of pages(new AbortController().signal)) {
      for (const { id, cursor, transfer } of events) {
        ids.push(id);
        query.after = cursor;
        if (transfer?.debit_account === LAST) return ids;
        await pause(random);
        if (random.chance(0.1)) break connection;
      }
    }
  }
}

async function listed({ ledger }: EventLedger, criteria: EventCriteria, random: SeededRandom): Promise<string[]> {
  const ids: string[] = [];
  for (let after = ''; ;) {
    const page = await listEvents(
      ledger,
      { after, filter: filterOf(criteria), pageSize: 1 + random.below(12) },
      readerOf(),
    );
    ids.push(...page.events.map(({ id }) => id));
    if (!page.has_more) return ids;
    after = page.next_cursor;
  }
}

/** The feed of a webhook and its receiver take their steps in a random order. Returns the wrong positions. */
async function deliverWithPauses(random: SeededRandom, records: number): Promise<string[]> {
  const [unaccepted, answers, faults] = [new Set<number>(), new Array<() => void>(), new Array<string>()];
  let position = 0;
  const send = async (events: readonly WebhookEvent[]): Promise<SendResult> => {
    await new Promise<void>((resolve) => answers.push(resolve));
    if (events.length > 1 && random.chance(0.1)) return 'too large';
    for (const { id } of events) if (!unaccepted.delete(Number(id))) faults.push(`${id} is sent again`);
    return 'accepted';
  };
  const onProgress = (next: number): void => {
    if (next < position || next > Math.min(...unaccepted))
      faults.push(`${position} to ${next}, with [${[...unaccepted].join()}] open`);
    position = next;
  };
  const sizes = { batchSize: 1 + random.below(3), concurrency: 1 + random.below(4) };
  const window = new RequestWindow({
    ...sizes,
    bodyLimit: new BodyLimit(),
    send,
    onProgress,
    signal: new AbortController().signal,
  });
  const feed = async (): Promise<void> => {
    for (let offset = 0; offset < records; offset++) {
      await pause(random);
      const event = { id: `${offset}`, offset, body: '{}', payers: random.chance(0.1) ? [] : [`${random.below(6)}`] };
      if (random.chance(0.6)) unaccepted.add(offset);
      await window.add(unaccepted.has(offset) ? event : undefined, offset + 1);
    }
    await window.drain();
  };
  let isFed = false;
  const feeding = feed().finally(() => (isFed = true));
  while (!isFed) {
    await yieldToEventLoop();
    if (random.chance(0.3)) answers.splice(random.below(answers.length), 1)[0]?.();
  }
  await feeding;
  return position === records ? faults : [...faults, `it ends at ${position}`];
}

describe(`LEDGER_SEED=${SEED} npm test -- test/workloads/feeds`, () => {
  let ledger: EventLedger | undefined;
  afterEach(() => {
    ledger?.stop();
    jest.restoreAllMocks();
  });

  test.each([1, 4])('streams and lists of %i partitions give the events that their filters describe', async (count) => {
    const [random, node] = [new SeededRandom(SEED), (ledger = new EventLedger(count))];
    await node.submit(...['A', 'B'].map((code) => createLedger(code, { autoOpen: true, min: undefined })));
    const [filters, joins] = [drawFilters(random), jest.spyOn(LiveEvents, 'join')];
    const streams = Promise.all(filters.map((criteria, i) => watched(node, criteria, new SeededRandom(SEED + i))));
    await until('all streams are live', () => joins.mock.calls.length >= filters.length);
    for (const name of NAMES) {
      const code = random.pick(['A', 'B']);
      await node.submit(
        pay(`to ${name}`, `the:bank:of:${code}`, name, '1', code),
        pay(`from ${name}`, name, `the:bank:of:${code}`, '1', code),
      );
      await pause(random);
    }
    await node.untilIdle();
    // The last payment must also be the last by the clocks of all partitions.
    await node.submit(openAccount(LAST, { ledger: 'A' }), openAccount(`${LAST}:2`, { ledger: 'A' }));
    await node.expireAfter(3_600_000);
    await node.submit(pay('last', LAST, `${LAST}:2`));
    const [received, { events }] = [await streams, await node.page()];
    for (const [i, criteria] of filters.entries()) {
      const expected = events.flatMap((event) => (isWanted(criteria, event) ? event.id : [])).sort();
      const [stream, list] = [received[i]!.sort(), (await listed(node, criteria, random)).sort()];
      expect({ criteria, stream, list }).toEqual({ criteria, stream: expected, list: expected });
    }
    await node.finish();
  });

  test("a webhook's position passes only accepted events, and reaches the end", async () => {
    const random = new SeededRandom(SEED);
    for (let run = 0; run < testSize(100, 2_000); run++) expect(await deliverWithPauses(random, 20)).toEqual([]);
  });
});
