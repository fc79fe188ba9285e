/** The points at which nodes are killed: every step of docs/internals/cross-partition.md, for every participant. */

const ALL = ['sent', 'heard', 'taken', 'done', 'followed'] as const;

/** Each step is named after the first word of its record. `epoch` is the `commit_round` that begins an epoch. */
const STEPS = {
  start: ['taken', 'done', 'followed'],
  reserve: ALL,
  decide: ALL,
  resolve: ALL,
  finish: ALL,
  epoch: ALL,
  lock: ALL,
  commit: ALL,
  apply: ALL,
} as const;

/** Which participant is killed, and when. */
const WHO = {
  sent: 'sender, before it sends the record',
  heard: 'sender, when it has the answer',
  taken: "partition's leader, before it writes",
  done: "partition's leader, before it answers",
  followed: 'a follower that has applied it',
} as const;

export interface Moment {
  readonly step: keyof typeof STEPS;
  readonly moment: keyof typeof WHO;
}

export const MOMENTS: readonly Moment[] = Object.entries(STEPS).flatMap(([step, moments]) =>
  moments.map((moment) => ({ step: step as Moment['step'], moment })),
);

export function nameOf({ step, moment }: Moment): string {
  return `${step}: ${WHO[moment]}`;
}

/** Formats a table with one line for each kill point. */
export function tableOf(moments: readonly Moment[], kills: ReadonlyMap<Moment, number>): string {
  return moments.map((moment) => `${String(kills.get(moment) ?? 0).padStart(5)}  ${nameOf(moment)}\n`).join('');
}
