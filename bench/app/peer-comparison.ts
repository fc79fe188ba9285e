/** The loads that run against both the ledger and the service over PostgreSQL, and the processor time that they take. */
import { existsSync } from 'node:fs';
import { medianOf } from '../load/alternating-runs';
import { type Rate } from '../load/load';
import { figure } from '../orders/markdown-table';
import { cpuSecondsOf, cpuSecondsOfChildren } from '../process-usage';
import { type CountedLoad } from './requests';

/** The title, request and connections of each load. Those that write come last, so that the reads find the same history. */
export const PEER_LOADS = {
  newest: ['newest 20 transfers', 'newest', 16],
  search: ['search by label', 'search', 16],
  repeat: ['a repeated read of an unchanged wallet', 'newest', 16],
  mix: ['ten reads per order', 'mix', 64],
  orders: ['orders', 'order', 64],
  'one-order': ['orders', 'order', 1],
} as const;

export type PeerLoadName = keyof typeof PEER_LOADS;

export const PROCESSOR_COLUMNS = [
  'processor time per request, µs',
  'nodes',
  'their projections',
  'their Postgres server',
  'the service',
  'its Postgres server',
];

/** Each function returns the processor seconds that a group of processes has used so far. */
export type Meters = readonly (() => number)[];

export function ledgerMeters(nodes: readonly number[], server: number | undefined): Meters {
  return [
    () => nodes.reduce((sum, pid) => sum + cpuSecondsOf(pid), 0),
    () => cpuSecondsOfChildren(nodes),
    () => (server === undefined ? 0 : cpuSecondsOfChildren([server])),
  ];
}

export function peerMeters(service: number, server: number): Meters {
  return [() => cpuSecondsOf(service), () => cpuSecondsOfChildren([server])];
}

export interface MeteredRate extends Rate {
  /** The processor time of a request, for each meter. It is NaN on other systems than Linux. */
  readonly micros: readonly number[];
}

export function metered(load: CountedLoad, meters: Meters): (seconds: number) => Promise<MeteredRate> {
  const read = (): number[] => meters.map((meter) => (existsSync('/proc/self/stat') ? meter() : Number.NaN));
  return async (seconds) => {
    const before = read();
    const { perSecond, items } = await load(seconds);
    return { perSecond, micros: read().map((after, i) => (1e6 * (after - before[i]!)) / items) };
  };
}

/** Returns the median of each meter. */
export function processorCells(rounds: readonly MeteredRate[]): string[] {
  return rounds[0]!.micros.map((_, i) => figure(medianOf(rounds.map(({ micros }) => micros[i]!))));
}
