/** The writes that need the same partitions. They wait together, so that a partition that is down holds up no others. */
export interface Lane {
  readonly key: number;
  /** The part of the window that the lane can use even if other lanes have filled the window. */
  readonly share: number;
}

/** The lane of the calls whose partitions are unknown or don't matter. */
export const COMMON_LANE: Lane = { key: -1, share: 1 / 8 };

/**
 * Returns the lane of the first two different partitions in `used`. Half of the window is divided among the single
 * partitions and half among the pairs, so a burst over all of them sends about as much as a burst to one.
 */
export function laneOf(used: readonly (number | undefined)[], partitions: number): Lane {
  const first = used.find((partition) => partition !== undefined);
  if (first === undefined) return COMMON_LANE;
  const second = used.find((partition) => partition !== undefined && partition !== first) ?? first;
  return {
    key: Math.min(first, second) * partitions + Math.max(first, second),
    share: 1 / (partitions * (first === second ? 2 : partitions)),
  };
}
