import { GroupNotifier } from '../../../src/node/groups/group-notifier';

const GROUPS = Array.from({ length: 1_000 }, (_, group) => group);

class Turns {
  private task: (() => void) | undefined;

  get isWaiting(): boolean {
    return this.task !== undefined;
  }

  every(_ms: number, task: () => void): () => void {
    this.task = task;
    return () => (this.task = undefined);
  }

  run(): void {
    this.task?.();
  }

  runAll(): void {
    for (let turn = 0; this.isWaiting && turn < GROUPS.length; turn++) this.run();
  }
}

test('a few groups are notified at once', () => {
  const turns = new Turns();
  const told: number[] = [];
  new GroupNotifier(() => GROUPS.slice(0, 10), turns).notify('gone', (group) => told.push(group));
  expect(told).toEqual(GROUPS.slice(0, 10));
  expect(turns.isWaiting).toBe(false);
});

test('many groups are notified over several turns, each once', () => {
  const turns = new Turns();
  const told: number[] = [];
  new GroupNotifier(() => GROUPS, turns).notify('gone', (group) => told.push(group));
  expect(told.length).toBeLessThan(GROUPS.length / 10);
  turns.runAll();
  expect(told).toEqual(GROUPS);
  expect(turns.isWaiting).toBe(false);
});

test('a new event in the meantime notifies all groups again', () => {
  const turns = new Turns();
  const rounds = new GroupNotifier(() => GROUPS, turns);
  const told: string[] = [];
  const tell = (event: string): void => rounds.notify(event, (group) => told.push(`${event} ${group}`));
  tell('lost');
  tell('gone');
  for (let times = 0; times < 3; times++) tell('lost');
  turns.runAll();
  const times = (event: string): number => told.filter((one) => one === event).length;
  expect([times('lost 0'), times('lost 999'), times('gone 0'), times('gone 999')]).toEqual([2, 2, 1, 1]);
});

test('no group is notified after closing', () => {
  const turns = new Turns();
  const told: number[] = [];
  const rounds = new GroupNotifier(() => GROUPS, turns);
  rounds.notify('gone', (group) => told.push(group));
  const { length } = told;
  rounds.stop();
  turns.runAll();
  expect(told).toHaveLength(length);
  expect(turns.isWaiting).toBe(false);
});
