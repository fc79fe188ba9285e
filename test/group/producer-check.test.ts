import { isDeepStrictEqual } from 'node:util';
import { MAX_IDEMPOTENCY_KEYS, MAX_PRODUCERS, ProducerCheck } from '../../src/group/producer-check';
import { LedgerState } from '../../src/ledger/state';
import { MAX_OLDER_RUNS, PRODUCER_RETENTION_MICROS } from '../../src/ledger/metadata/producer-table';
import { payloadOf, type BatchHeader } from '../../src/log/batch';
import { DERIVED_KEY_PREFIX, encodeProducedChunk, NO_KEY, type ProducedRecord } from '../../src/log/produced-record';
import type { AppendDecision } from '../../src/raft/replica/append-check';
import { SeededRandom } from '../support/seeded-random';
import { testSeed } from '../support/test-seed';
import { testSize } from '../support/test-size';
import { ListMachine } from '../support/list-machine';
import { type Member, ReplicaCluster } from '../raft/replica/cluster';

const ID = 7n;
const value = Buffer.from('v');
const plain: ProducedRecord = { value, key: NO_KEY, idempotencyKey: '' };
const keyed = (idempotencyKey: string): ProducedRecord => ({ ...plain, idempotencyKey });
const numbered = (sequence: number, epoch = 1, id = ID): ProducedRecord => ({
  ...plain,
  producer: { id, epoch, sequence },
});
const numbers = (from: number, count: number): ProducedRecord[] =>
  Array.from({ length: count }, (_, i) => numbered(from + i));

/** A fake leader that applies its entries only when the test tells it to. */
class Leader {
  term = 1;
  time = 1_000_000;
  appliedIndex = 0;
  appliedTerm = 1;
  private lastIndex = 0;
  private readonly log: { readonly payload: Buffer; readonly count: number }[] = [];
  readonly state = new LedgerState();
  private readonly check = new ProducerCheck(this.state, () => this.time);

  constructor(rules = 3) {
    this.state.switchRules(rules);
  }

  switchRules(): void {
    this.state.switchRules(3);
  }

  judge(...records: ProducedRecord[]): AppendDecision {
    return this.check.decide(encodeProducedChunk(records), this);
  }

  /** Appends the records if the check allows it. Otherwise returns why they were not appended. */
  append(...records: ProducedRecord[]): string | number {
    const judgement = this.judge(...records);
    if (judgement === 'append') {
      this.log.push({ payload: encodeProducedChunk(records), count: records.length });
      this.check.appended((this.lastIndex += 1));
    }
    if (typeof judgement === 'string') return judgement;
    return 'replayed' in judgement ? judgement.replayed : judgement.refused.reason;
  }

  apply(entries = this.log.length): void {
    for (const { payload, count } of this.log.splice(0, entries)) {
      this.time += 1;
      this.state.apply({ time: this.time, baseOffset: this.state.nextOffset, kind: 'records', count }, payload);
    }
    this.appliedIndex = this.lastIndex - this.log.length;
    this.appliedTerm = this.term;
  }

  /** Simulates a new term, in which another leader's entry replaces the unapplied entries. */
  electedAgain(): void {
    this.term += 1;
    this.log.length = 0;
    this.lastIndex = this.appliedIndex;
  }

  drop(): void {
    this.check.dropped();
  }
}

test('a duplicate waits until the original is applied, and then gets its offsets', () => {
  const leader = new Leader();
  expect(leader.append(...numbers(0, 3))).toBe('append');
  expect(leader.append(...numbers(3, 2))).toBe('append');
  expect(leader.append(...numbers(0, 3))).toBe('wait');
  leader.apply();
  expect(leader.append(...numbers(0, 3))).toBe(0);
  expect(leader.append(...numbers(3, 2))).toBe(3);
  expect(leader.append(numbered(1))).toBe(1);
  expect(leader.append(...numbers(4, 2))).toBe('PARTLY_REPEATED');
  expect(leader.append(numbered(5))).toBe('append');
});

test('an idempotency key is remembered for a day', () => {
  const leader = new Leader();
  expect(leader.append(keyed('a'), keyed('b'), keyed('a'))).toBe('PARTLY_REPEATED');
  expect(leader.append(keyed('a'), keyed('b'))).toBe('append');
  expect(leader.append(keyed('b'))).toBe('wait');
  leader.apply();
  expect([leader.append(keyed('b')), leader.append(keyed('b'), keyed('c'))]).toEqual([1, 'PARTLY_REPEATED']);
  leader.time += PRODUCER_RETENTION_MICROS;
  expect(leader.append(keyed('b'))).toBe(1);
  leader.time += 10;
  expect(leader.append(keyed('b'))).toBe('append');
});

test('a producer starts at sequence 0, may not skip, and is fenced by a higher epoch', () => {
  const leader = new Leader();
  expect(leader.append(numbered(1))).toBe('PRODUCER_UNKNOWN');
  expect(leader.append(...numbers(0, 2))).toBe('append');
  expect(leader.append(numbered(3))).toBe('SEQUENCE_GAP');
  leader.apply();
  expect(leader.append(numbered(3))).toBe('SEQUENCE_GAP');
  expect(leader.append(numbered(1, 2))).toBe('SEQUENCE_GAP');
  expect(leader.append(numbered(0, 2))).toBe('append');
  expect(leader.append(numbered(2))).toBe('PRODUCER_SHUT_OUT');
  leader.apply();
  expect(leader.append(numbered(2))).toBe('PRODUCER_SHUT_OUT');
});

test('the last five calls of each producer are remembered with their offsets, and older ones until others displace them', () => {
  const leader = new Leader();
  for (let call = 0; call < 6; call++) {
    leader.append(...numbers(2 * call, 2));
    leader.append(keyed(`between ${call}`));
    leader.apply();
  }
  expect(leader.append(...numbers(0, 2))).toBe(0);
  const other = (i: number) => ({
    ...numbered(0),
    producer: { id: BigInt(100 + (i % 2)), epoch: 0, sequence: i >> 1 },
  });
  for (let first = 0; first <= MAX_OLDER_RUNS; first += 1024) {
    leader.append(...Array.from({ length: 1024 }, (_, i) => other(first + i)));
    leader.apply();
  }
  expect(leader.append(...numbers(0, 2))).toBe('SEQUENCE_FORGOTTEN');
  expect([1, 2, 3, 4, 5].map((call) => leader.append(...numbers(2 * call, 2)))).toEqual([3, 6, 9, 12, 15]);
});

test('a leader checks nothing until it has applied an entry of its term, and forgets uncommitted records', () => {
  const leader = new Leader();
  leader.append(numbered(0));
  leader.apply();
  expect(leader.append(numbered(1))).toBe('append');
  leader.electedAgain();
  expect(leader.append(numbered(1))).toBe('wait');
  leader.apply();
  expect(leader.append(numbered(1))).toBe('append');
});

test('records wait until the group has rules that remember producers', () => {
  const leader = new Leader(2);
  expect(leader.append(numbered(0))).toBe('wait');
  leader.switchRules();
  expect(leader.append(numbered(0))).toBe('append');
});

test('a record whose append failed can be sent again', () => {
  const leader = new Leader();
  expect([leader.judge(numbered(0)), leader.judge(numbered(1))]).toEqual(['append', 'append']);
  leader.drop();
  expect(leader.append(numbered(0))).toBe('append');
});

/** What a leader must answer to one record, after these records in its log, of which some are applied. */
function expectedAnswer(record: ProducedRecord, log: readonly ProducedRecord[], applied: number): string | number {
  const { producer, idempotencyKey } = record;
  const own = log.flatMap((other) => (other.producer && other.producer.id === producer?.id ? other.producer : []));
  const newest = own.at(-1);
  if (producer && newest && producer.epoch < newest.epoch) return 'PRODUCER_SHUT_OUT';
  const at = log.findIndex(
    (other) => other.idempotencyKey === idempotencyKey && isDeepStrictEqual(other.producer, producer),
  );
  if (at >= applied) return 'wait';
  if (at >= 0) return log[at]!.value.equals(record.value) ? at : 'IDEMPOTENCY_KEY_REUSED';
  if (!producer || producer.sequence === (newest?.epoch === producer.epoch ? newest.sequence + 1 : 0)) return 'append';
  return newest ? 'SEQUENCE_GAP' : 'PRODUCER_UNKNOWN';
}

const SEED = testSeed('LEDGER_SEED');

test(`random calls get the answers of a list of records, with many entries in flight (LEDGER_SEED=${SEED})`, () => {
  const random = new SeededRandom(SEED);
  const seen = new Set<string>();
  for (let run = 0; run < testSize(40, 1_000); run++) {
    const leader = new Leader(4);
    const log: ProducedRecord[] = [];
    let applied = 0;
    for (let step = 0; step < 80; step++) {
      const record = random.chance(0.5)
        ? { ...keyed(`key ${random.below(3 + step / 4)}`), value: random.chance(0.8) ? value : Buffer.from('w') }
        : numbered(random.below(4), 1 + random.below(1 + step / 30), BigInt(1 + random.below(3)));
      const expected = expectedAnswer(record, log, applied);
      expect([run, step, leader.append(record)]).toEqual([run, step, expected]);
      seen.add(typeof expected === 'number' ? 'replayed' : expected);
      if (expected === 'append') log.push(record);
      if (random.chance(0.15)) {
        const entries = random.below(log.length - applied + 1);
        leader.apply(entries);
        applied += entries;
      } else if (random.chance(0.02)) {
        leader.electedAgain();
        leader.apply();
        log.length = applied;
      }
    }
  }
  expect(seen.size).toBe(7);
});

test('there is a limit on producers', () => {
  const leader = new Leader();
  const producers = Array.from({ length: MAX_PRODUCERS }, (_, n) => numbered(0, 1, BigInt(n + 1)));
  expect(leader.append(...producers)).toBe('append');
  leader.apply();
  expect(leader.append(numbered(0, 1, BigInt(MAX_PRODUCERS + 1)))).toBe('TOO_MANY_PRODUCERS');
  expect(leader.append(numbered(1, 1, 1n))).toBe('append');
  leader.apply();
  leader.time += PRODUCER_RETENTION_MICROS + 1;
  expect(leader.append(numbered(0, 1, BigInt(MAX_PRODUCERS + 1)))).toBe('append');
});

test('a partition at its limit of idempotency keys takes new ones a day later', () => {
  const leader = new Leader();
  leader.append(keyed('old'));
  leader.apply();
  jest.spyOn(leader.state.reader.producers.keys, 'count', 'get').mockReturnValue(MAX_IDEMPOTENCY_KEYS);
  expect(leader.append(keyed('new'))).toBe('TOO_MANY_IDEMPOTENCY_KEYS');
  leader.time += PRODUCER_RETENTION_MICROS + 1;
  expect(leader.append(keyed('new'))).toBe('append');
  jest.restoreAllMocks();
});

test('derived keys and other keys have a limit each', () => {
  const leader = new Leader();
  const { keys } = leader.state.reader.producers;
  for (let i = 0; i < MAX_IDEMPOTENCY_KEYS; i++) keys.add(`${DERIVED_KEY_PREFIX}${i}`, i, leader.time, 0);
  expect(leader.append(keyed(`${DERIVED_KEY_PREFIX}new`))).toBe('TOO_MANY_IDEMPOTENCY_KEYS');
  expect(leader.append(keyed('own'))).toBe('append');
  leader.apply();
  leader.time += PRODUCER_RETENTION_MICROS + 1;
  expect(leader.append(keyed(`${DERIVED_KEY_PREFIX}new`))).toBe('append');
  leader.apply();
  expect([keys.count, keys.derivedCount]).toEqual([1, 1]);
});

/** A state machine that lists the writes, and makes its decisions with the real ledger state. */
class ProducerMachine extends ListMachine {
  readonly state = new LedgerState();

  constructor() {
    super();
    this.state.switchRules(3);
  }

  override apply(batch: Buffer, header: BatchHeader): Buffer {
    const { time, baseOffset, count, kind } = header;
    if (kind === 0) this.state.apply({ time, baseOffset, kind: 'records', count }, payloadOf(batch));
    return super.apply(batch, header);
  }
}

function producingCluster(size: number): ReplicaCluster {
  return new ReplicaCluster(size, {}, () => {
    const machine = new ProducerMachine();
    const appendCheck = new ProducerCheck(machine.state, () => Date.now() * 1_000);
    return { machine, appendCheck };
  });
}

const write = ({ replica }: Member, ...records: ProducedRecord[]) =>
  replica.submit(0, encodeProducedChunk(records), records.length, 60_000);

test('duplicates are appended once, whether they are concurrent or reach the next leader', async () => {
  const cluster = producingCluster(3);
  const old = await cluster.leader();
  const sent = [numbered(0), numbered(0), numbered(1), numbered(0), keyed('a'), keyed('a')];
  const answers = await Promise.all(sent.map((record) => write(old, record)));
  expect(answers.map(({ baseOffset, replayed }) => [baseOffset, replayed === true])).toEqual([
    [0, false],
    [0, true],
    [1, false],
    [0, true],
    [2, false],
    [2, true],
  ]);
  await expect(write(old, numbered(9))).rejects.toMatchObject({ reason: 'SEQUENCE_GAP' });
  cluster.cut.add(old.id);
  const next = await cluster.leader();
  const again = await Promise.all([write(next, numbered(1)), write(next, numbered(2)), write(next, keyed('a'))]);
  expect(again.map(({ baseOffset }) => baseOffset)).toEqual([1, 3, 2]);
  expect(next.machine.values).toHaveLength(4);
  // The old leader can't know whether there are newer records, so it doesn't refuse any.
  await expect(old.replica.submit(0, encodeProducedChunk([numbered(3)]), 1, 200)).rejects.toMatchObject({
    reason: expect.not.stringMatching('SEQUENCE_GAP') as string,
  });
  await cluster.stop();
});

test('an idempotency key with another value or key is a conflict, and nothing of its chunk is appended', () => {
  const leader = new Leader();
  const other = { ...keyed('a'), value: Buffer.from('w') };
  expect(leader.append(keyed('a'), other)).toBe('IDEMPOTENCY_KEY_REUSED');
  expect(leader.append(keyed('a'))).toBe('append');
  expect(leader.append(other)).toBe('wait');
  leader.apply();
  expect(leader.append(keyed('b'), keyed('b'), other)).toBe('IDEMPOTENCY_KEY_REUSED');
  expect(leader.append({ ...keyed('a'), key: value })).toBe('IDEMPOTENCY_KEY_REUSED');
  expect(leader.append(keyed('a'))).toBe(0);
  leader.time += PRODUCER_RETENTION_MICROS + 1;
  expect(leader.append(other)).toBe('append');
});

test.each([
  [3, { replayed: 4_999 }],
  [4, { refused: { reason: 'IDEMPOTENCY_KEY_REUSED' } }],
])('after a snapshot under rules %i, another value gives %j', (rules, expected) => {
  const state = new LedgerState();
  state.switchRules(rules);
  const records = Array.from({ length: 5_000 }, (_, i) => keyed(`key ${i}`));
  state.apply({ time: 1, baseOffset: 0, kind: 'records' }, encodeProducedChunk(records));
  const restored = LedgerState.restore(state.snapshot());
  expect(restored.hash()).toBe(state.hash());
  const judge = (some: readonly ProducedRecord[]): AppendDecision =>
    new ProducerCheck(restored, () => 2).decide(encodeProducedChunk(some), {
      term: 1,
      appliedTerm: 1,
      appliedIndex: 1,
    });
  expect(judge(records)).toEqual({ replayed: 0 });
  expect(judge([{ ...keyed('key 4999'), value: Buffer.from('w') }])).toMatchObject(expected);
});
