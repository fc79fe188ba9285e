import { CONTROLS_VERSION, GRANTS_VERSION } from '../../../src/ledger/commands/versions';
import { MILLISECOND, SECOND } from '../../simulator/virtual-time';
import { SeededRandom } from '../../support/seeded-random';
import { type Call } from '../../support/service-calls';
import { ALL_KINDS, CONTROL_FAMILIES, MIDNIGHT } from './control-kinds';
import { addGrants, CREDIT_FAMILIES, GRANT_KINDS } from './credit-kinds';
import { EXPIRY, FAMILIES, hasId, KINDS } from './kinds';
import { Scene, transfers } from './scene';

/** A new state machine costs more than a race, so this many consecutive seeds share theirs. Each has its own ledger. */
export const RACES_PER_BLOCK = 50;
/** The wall clock advances by this much from the setup to the race, and from the race to the serial runs. */
export const PHASE = 1_000 * SECOND;
/** Ends during a race only if the clock is advanced, and leaves the clock before the next race's setup. */
export const HOLD_TIMEOUT = 1.5 * PHASE;
export const FIRST_TIME = 1_700_000_000_000_000;

/** Each race of a block has its own day in Berlin. Summer time ends on this one, so it has 25 hours. */
const LONG_DAY = 24;

function endOfDay(number: number): number {
  return Date.UTC(2024, 9, 27 + number - LONG_DAY, number < LONG_DAY ? 22 : 23) * 1000;
}

/** The race and its serial runs pass midnight only if they advance the clock. */
export function startTimeOf(seed: number): number {
  return endOfDay(seed % RACES_PER_BLOCK) - 1.25 * PHASE;
}

export function expiryRacers(delay: number): RacePlan['racers'] {
  return [
    { kind: 'timeout', call: { method: 'AdvanceClock', request: { micros: HOLD_TIMEOUT } }, delay, node: 0 },
    { kind: EXPIRY, call: { method: 'ExpireHolds', request: {} }, delay, node: 0 },
  ];
}

export interface RacePlan {
  readonly scene: Pick<
    Scene,
    'ledger' | 'setup' | 'accounts' | 'grants' | 'bank' | 'unopened' | 'transferIds' | 'transactionIds'
  >;
  /** The first write with one of these kinds of commands arrives late. */
  readonly stalled?: readonly string[];
  /** The answers to this node's writes come late. */
  readonly distantNode?: number;
  /** The wall clock when the race begins, in microseconds. */
  readonly startTime: number;
  readonly racers: readonly { kind: string; call: Call; delay: number; node: number }[];
  /** The calls that show the final state. */
  readonly afterwards: readonly Call[];
}

/** The families of later rules, which some races of each block draw from. */
function laterFamilies(number: number, rulesVersion: number): typeof FAMILIES | undefined {
  if (rulesVersion >= CONTROLS_VERSION && number % 5 === 4) return CONTROL_FAMILIES;
  return rulesVersion >= GRANTS_VERSION && number % 10 === 7 ? CREDIT_FAMILIES : undefined;
}

/** @param only the kinds to draw from; all by default */
export function planRace(seed: number, only?: readonly string[], rulesVersion = Infinity, hasKeys = false): RacePlan {
  const [random, number] = [new SeededRandom(seed), seed % RACES_PER_BLOCK];
  const scene = new Scene(random, number, undefined, hasKeys);
  const startTime = startTimeOf(seed);
  const families = laterFamilies(number, rulesVersion);
  const family = only ?? (families ? scene.pick(families) : scene.maybe(0.5, FAMILIES)) ?? Object.keys(KINDS);
  const others = family.filter((kind) => kind !== EXPIRY && kind !== MIDNIGHT);
  const kinds = others.length > 0 ? others : ['post'];
  if (family.includes('spend')) scene.limitSpending('day');
  if (family.some((kind) => kind in GRANT_KINDS)) addGrants(scene, endOfDay(number));
  if (family.includes(EXPIRY)) scene.addExpiringHold(HOLD_TIMEOUT / MILLISECOND);
  const writes = kinds.filter((kind) => !/^(read-|repeat|same-id)/.test(kind));
  const spread = scene.pick([0, 2, 4, 8, 20]) * MILLISECOND;
  const calls: Call[] = [];
  const racers = Array.from({ length: scene.pick([2, 3, 3]) }, (_, index) => {
    const [kind, delay] = [scene.pick(index === 0 && writes.length > 0 ? writes : kinds), random.below(spread)];
    const call = ALL_KINDS[kind]!(scene, startTime + delay, calls);
    calls.push(call);
    return { kind, call, delay, node: random.below(2) };
  });
  if (family.includes(EXPIRY) || family.includes(MIDNIGHT)) {
    racers.push(...expiryRacers(random.below(spread + 10 * MILLISECOND)));
  }
  // Further payments show what is left of the spending limits.
  const payments = family.includes('spend') ? [ALL_KINDS['spend']!(scene, startTime, [])] : [];
  const afterwards = [
    ...payments,
    ...(random.chance(0.2) ? [...calls.filter(hasId), lockProbe(scene)] : []),
    ...finalReads(scene),
  ];
  return { scene, startTime, racers, afterwards };
}

export function finalReads(scene: RacePlan['scene']): Call[] {
  return [
    ...[...scene.accounts, ...scene.grants, scene.bank, scene.unopened].map((name) => ({
      method: 'GetAccount',
      request: { name },
    })),
    ...scene.transferIds.map((id) => ({ method: 'GetTransfer', request: { id } })),
    ...scene.transactionIds.map((id) => ({ method: 'GetTransaction', request: { id } })),
  ];
}

/** A transaction that needs the exact balance of every account, so it never finishes if one of them stays locked. */
function lockProbe(scene: Scene): Call {
  const sweep = { credit_account: scene.bank, amount: '1000', balancing: true, group: scene.name('probe') };
  return transfers(...scene.accounts.map((debit_account) => ({ ...sweep, id: scene.name('probe'), debit_account })));
}
