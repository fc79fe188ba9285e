import { HardenedSwim } from '../../src/discovery/hardened-swim';
import { parseMessages, type MemberRecord } from '../../src/discovery/messages';
import { eventually, tagsOf } from './nodes';

interface Letter {
  readonly message: Buffer;
  readonly from: string;
  readonly to: string;
}

const INCARNATION = 1_000;
const swims = new Map<string, HardenedSwim>();
const news = new Map<string, MemberRecord[]>();
let post: Letter[] = [];

async function start(self: string): Promise<HardenedSwim> {
  const heard: MemberRecord[] = [];
  const swim = new HardenedSwim({
    self,
    tags: tagsOf(self.slice(0, 1)),
    incarnation: INCARNATION,
    ipv6: false,
    probeMs: 3_600_000,
    probeTimeoutMs: 1_000,
    indirectProbeTimeoutMs: 1_000,
    maxMessageBytes: 1_200,
    send: (message, to) => post.push({ message: Buffer.from(message), from: self, to }),
    onMemberUpdate: (record) => heard.push(record),
    onOwnRecordChange: () => undefined,
    goneForMs: () => 5,
  });
  swims.set(self, swim);
  news.set(self, heard);
  await swim.start();
  // swim probes once right after it starts. There are no members yet, and the next probe is an hour away.
  await new Promise((resolve) => setImmediate(resolve));
  return swim;
}

/** Delivers the messages in flight in order, including the replies they cause, until none are left. */
function deliverAll(): void {
  for (let letter = post.shift(); letter; letter = post.shift()) {
    const swim = swims.get(letter.to);
    for (const message of parseMessages(letter.message) ?? []) {
      if (message.type === 'sync') swim?.handleSync(message.record);
      if (message.type === 'update') swim?.handleUpdate(message.record);
      if (message.type === 'ping') swim?.handlePing(message.seq, letter.from, letter.from);
    }
  }
}

function record(self: string, state: MemberRecord['state'], incarnation = INCARNATION): MemberRecord {
  return { gossipAddr: self, tags: tagsOf(self.slice(0, 1)), state, incarnation, goneForMs: 0 };
}

beforeEach(() => {
  post = [];
});

afterEach(() => {
  for (const swim of swims.values()) swim.stop();
  swims.clear();
});

test('one exchange reconciles two members that consider each other dead', async () => {
  const a = await start('a:1');
  const b = await start('b:1');
  a.handleUpdate(record('b:1', 'failed'));
  b.handleUpdate(record('a:1', 'failed'));
  a.sync(['b:1']);
  deliverAll();
  expect(news.get('a:1')?.map(({ state }) => state)).toEqual(['failed', 'alive']);
  // By now node a has also refuted its failure, so its next announcement is accepted.
  a.announce(['b:1']);
  deliverAll();
  expect(news.get('b:1')?.map(({ state }) => state)).toEqual(['failed', 'alive']);
});

test('a node that is probed by a member that it considers dead tells that member', async () => {
  const a = await start('a:1');
  const b = await start('b:1');
  b.handleUpdate(record('a:1', 'left'));
  b.handlePing(1, 'a:1', 'a:1');
  deliverAll();
  expect(a.incarnation).toBe(INCARNATION + 1);
});

test('a report of a dead member is accepted from any node, but only if it is newer', async () => {
  const a = await start('a:1');
  a.handleUpdate({ ...record('c:1', 'failed', 5), goneForMs: 77 });
  a.handleUpdate(record('c:1', 'left', 5));
  a.handleUpdate(record('c:1', 'left', 4));
  a.handleUpdate(record('c:1', 'left', 6));
  a.handleUpdate(record('c:1', 'alive', 6));
  a.handleUpdate(record('c:1', 'alive', 7));
  const heard = news.get('a:1')?.map(({ state, incarnation, goneForMs }) => [state, incarnation, goneForMs]);
  expect(heard).toEqual([
    ['failed', 5, 77],
    ['left', 6, 0],
    ['alive', 7, 0],
  ]);
});

test('a member is declared failed only in the incarnation that was suspected', async () => {
  const a = await start('a:1');
  a.handleUpdate(record('b:1', 'alive'));
  a.declareFailed('b:1', INCARNATION);
  a.handleUpdate(record('b:1', 'suspect'));
  a.declareFailed('b:1', INCARNATION - 1);
  expect(news.get('a:1')?.map(({ state }) => state)).toEqual(['alive', 'suspect']);
  a.declareFailed('b:1', INCARNATION);
  a.declareFailed('b:1', INCARNATION);
  expect(news.get('a:1')?.map(({ state }) => state)).toEqual(['alive', 'suspect', 'failed']);
});

test('a forgotten member is neither listed nor gossiped about', async () => {
  const a = await start('a:1');
  await start('b:1');
  for (const host of ['b:1', 'c:1']) a.handleUpdate(record(host, 'alive'));
  a.forget('c:1');
  expect([a.isKnown('b:1'), a.isKnown('c:1')]).toEqual([true, false]);
  a.sync(['b:1']);
  a.announce(['b:1']);
  await eventually(() => post.length > 0, 'something was sent');
  expect(post.some(({ message }) => message.includes('"c:1"'))).toBe(false);
});

test('new tags use a new incarnation, and leaving uses a still later one', async () => {
  const a = await start('a:1');
  await start('b:1');
  a.announce(['b:1']);
  const tags = tagsOf('renamed');
  a.setTags(tags);
  a.announce(['b:1']);
  a.stop();
  a.announceDeparture(['b:1'], true);
  a.announce(['b:1']);
  deliverAll();
  expect(news.get('b:1')?.map(({ tags: { name }, state, incarnation }) => [name, state, incarnation])).toEqual([
    ['a', 'alive', INCARNATION],
    ['renamed', 'alive', INCARNATION + 1],
    ['renamed', 'left', INCARNATION + 2],
  ]);
});
