import { yieldToEventLoop } from '../../src/platform/waiting';
import { BodyLimit } from '../../src/webhooks/body-limit';
import { RequestWindow, type SendResult } from '../../src/webhooks/request-window';
import { type WebhookEvent } from '../../src/webhooks/webhook-event';
import { SeededRandom } from '../support/seeded-random';
import { testSeed } from '../support/test-seed';

const SEED = testSeed('LEDGER_SEED');

function mustKeepOrder({ payers: a }: WebhookEvent, { payers: b }: WebhookEvent): boolean {
  return a.length === 0 || b.length === 0 || a.some((payer) => b.includes(payer));
}

test.each([
  [1, 1, 1],
  [7, 1, 7],
  [1, 4, 1],
  [3, 4, 3],
  [16, 1, 5],
  [16, 4, 3],
])(
  `batches of %i in %i requests, to a receiver that takes %i, keep each payer's order, and the position passes only accepted events (LEDGER_SEED=${SEED} npm test -- request-window)`,
  async (batchSize, concurrency, maxItems) => {
    const random = new SeededRandom(SEED);
    const events = Array.from({ length: 400 }, (_, i) => ({
      id: `${i}`,
      offset: i,
      body: '{}',
      payers: Array.from({ length: random.chance(0.02) ? 0 : 1 + random.below(2) }, () => `${random.below(40)}`),
    }));
    const accepted = new Set<WebhookEvent>();
    const seen = { batchSize: 0, concurrency: 0, position: 0, sent: 0, faults: new Array<string>() };
    let [running, refusals] = [0, 0];
    const send = async (batch: readonly WebhookEvent[]): Promise<SendResult> => {
      seen.batchSize = Math.max(seen.batchSize, batch.length);
      if (batch.length > maxItems) {
        if (++refusals > 3 * concurrency) seen.faults.push('the size that works was forgotten');
        await yieldToEventLoop();
        return 'too large';
      }
      seen.concurrency = Math.max(seen.concurrency, ++running);
      seen.sent += batch.length;
      for (const [i, event] of batch.entries()) {
        const open = events
          .slice(0, Number(event.id))
          .filter((one) => !accepted.has(one) && !batch.slice(0, i).includes(one));
        if (open.some((one) => concurrency === 1 || mustKeepOrder(one, event)))
          seen.faults.push(`${event.id} is early`);
      }
      for (let turns = random.below(9); turns >= 0; turns--) await yieldToEventLoop();
      for (const event of batch) accepted.add(event);
      running--;
      return 'accepted';
    };
    const onProgress = (next: number): void => {
      seen.position = next;
      if (!events.slice(0, next).every((event) => accepted.has(event))) seen.faults.push(`${next} skips an event`);
    };
    const window = new RequestWindow({
      batchSize,
      concurrency,
      bodyLimit: new BodyLimit(),
      send,
      onProgress,
      signal: new AbortController().signal,
    });
    for (const [offset, event] of events.entries()) {
      await window.add(event, offset);
      await window.add(undefined, offset + 1);
    }
    await window.drain();
    expect(seen).toEqual({ batchSize, concurrency, position: 400, sent: 400, faults: [] });
  },
);
