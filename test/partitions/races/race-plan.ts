import { MILLISECOND, SECOND } from '../../simulator/virtual-time';
import { SeededRandom } from '../../support/seeded-random';
import { type Call } from '../../support/service-calls';
import { EXPIRY, FAMILIES, hasId, KINDS } from './kinds';
import { Scene, transfers } from './scene';

/** A new state machine costs more than a race, so this many consecutive seeds share theirs. Each has its own ledger. */
export const RACES_PER_BLOCK = 50;
/** The wall clock advances by this much from the setup to the race, and from the race to the serial runs. */
export const PHASE = 1_000 * SECOND;
/** Ends during a race only if the clock is advanced, and leaves the clock before the next race's setup. */
const HOLD_TIMEOUT = 1.5 * PHASE;
export const FIRST_TIME = 1_700_000_000_000_000;

export interface RacePlan {
  readonly scene: Scene;
  /** The wall clock when the race begins, in microseconds. */
  readonly startTime: number;
  readonly racers: readonly { kind: string; call: Call; delay: number; node: number }[];
  /** The calls that show the final state. */
  readonly afterwards: readonly Call[];
}

/** @param only the kinds to draw from; all by default */
export function planRace(seed: number, only?: readonly string[]): RacePlan {
  const [random, number] = [new SeededRandom(seed), seed % RACES_PER_BLOCK];
  const scene = new Scene(random, number);
  const startTime = FIRST_TIME + 3 * PHASE * number;
  const family = only ?? scene.maybe(0.5, FAMILIES) ?? Object.keys(KINDS);
  const others = family.filter((kind) => kind !== EXPIRY);
  const kinds = others.length > 0 ? others : ['post'];
  if (family.includes(EXPIRY)) scene.addExpiringHold(HOLD_TIMEOUT / MILLISECOND);
  const writes = kinds.filter((kind) => !/^(read-|repeat|same-id)/.test(kind));
  const spread = scene.pick([0, 2, 4, 8, 20]) * MILLISECOND;
  const calls: Call[] = [];
  const racers = Array.from({ length: scene.pick([2, 3, 3]) }, (_, index) => {
    const [kind, delay] = [scene.pick(index === 0 && writes.length > 0 ? writes : kinds), random.below(spread)];
    const call = KINDS[kind]!(scene, startTime + delay, calls);
    calls.push(call);
    return { kind, call, delay, node: random.below(2) };
  });
  if (family.includes(EXPIRY)) {
    const delay = random.below(spread + 10 * MILLISECOND);
    racers.push(
      { kind: 'timeout', call: { method: 'AdvanceClock', request: { micros: HOLD_TIMEOUT } }, delay, node: 0 },
      { kind: EXPIRY, call: { method: 'ExpireHolds', request: {} }, delay, node: 0 },
    );
  }
  const afterwards = [...(random.chance(0.2) ? [...calls.filter(hasId), lockProbe(scene)] : []), ...finalReads(scene)];
  return { scene, startTime, racers, afterwards };
}

export function finalReads(scene: Scene): Call[] {
  return [
    ...[...scene.accounts, scene.bank, scene.unopened].map((name) => ({ method: 'GetAccount', request: { name } })),
    ...scene.transferIds.map((id) => ({ method: 'GetTransfer', request: { id } })),
    ...scene.transactionIds.map((id) => ({ method: 'GetTransaction', request: { id } })),
  ];
}

/** A transaction that needs the exact balance of every account, so it never finishes if one of them stays locked. */
function lockProbe(scene: Scene): Call {
  const sweep = { credit_account: scene.bank, amount: '1000', balancing: true, group: scene.name('probe') };
  return transfers(...scene.accounts.map((debit_account) => ({ ...sweep, id: scene.name('probe'), debit_account })));
}
