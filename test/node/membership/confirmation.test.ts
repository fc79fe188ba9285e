import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { initCommand } from '../../../src/node/data/confirmation-file';
import { askAt, Confirmation } from '../../../src/node/membership/confirmation';
import { NodeFiles } from '../../../src/platform/node-files';
import { until } from '../../support/until';
import { type RecordedEvents, recordedEvents } from '../recorded-events';

let path: string;
let keyboard: PassThrough;
let screen: PassThrough;
let events: RecordedEvents;
let confirmation: Confirmation;

beforeEach(() => {
  path = mkdtempSync(join(tmpdir(), 'ledger-confirmation-'));
  [keyboard, screen, events] = [new PassThrough(), new PassThrough(), recordedEvents()];
  confirmation = new Confirmation({
    data: { files: new NodeFiles(), path },
    ask: (question, signal) => askAt(keyboard, screen, question, signal),
    events,
  });
});
afterEach(() => rmSync(path, { recursive: true }));

test('the operator is asked once, and a yes confirms', async () => {
  expect([await confirmation.isGiven(), await confirmation.isGiven()]).toEqual([false, false]);
  expect(String(screen.read()).match(/Begin a new, empty ledger/g)).toHaveLength(1);
  expect(events.of('warn').map(({ message }) => message)).toEqual([confirmation.request]);
  expect(confirmation.request).toContain(`ledger-node init --data-dir ${path}`);
  keyboard.write('Yes\n');
  await until('the confirmation', () => confirmation.isGiven());
  expect(confirmation.request).toBeUndefined();
});

test.each(['n\n', '\n', 'yesterday\n', ''])(
  'the answer %j confirms nothing, but the file still does',
  async (typed) => {
    await confirmation.isGiven();
    keyboard.end(typed);
    await until('the answer to be read', () => events.of('info').length > 0);
    expect(await confirmation.isGiven()).toBe(false);
    writeFileSync(join(path, 'new-ledger'), '');
    expect(await confirmation.isGiven()).toBe(true);
  },
);

test('its end deletes the file and withdraws the question, and nothing confirms afterwards', async () => {
  const file = join(path, 'new-ledger');
  await confirmation.isGiven();
  writeFileSync(file, '');
  await confirmation.end();
  expect([existsSync(file), keyboard.isPaused()]).toEqual([false, true]);
  keyboard.write('y\n');
  writeFileSync(file, '');
  expect(await confirmation.isGiven()).toBe(false);
});

test('the command can be pasted into a shell', () => {
  expect(initCommand("/srv/ann's data")).toBe(String.raw`ledger-node init --data-dir '/srv/ann'\''s data'`);
});
