/** Which new transfers an account refuses. The position in this list is stored in the log and in the account's row. */
export const FREEZES = ['none', 'debits', 'credits', 'all'] as const;
export type Freeze = (typeof FREEZES)[number];

export const SIDES = ['debits', 'credits'] as const;
export type Side = (typeof SIDES)[number];

export function freezesSide(freeze: Freeze, side: Side): boolean {
  return freeze === side || freeze === 'all';
}

/**
 * Returns the freeze that an update leaves, or undefined if it names none.
 * @param wasKeptFrozen whether the side that the update keeps was frozen
 */
export function freezeAfter(
  { frozen, keptSide }: { readonly frozen?: Freeze | undefined; readonly keptSide?: Side | undefined },
  wasKeptFrozen = false,
): Freeze | undefined {
  if (frozen === undefined || keptSide === undefined || !wasKeptFrozen) return frozen;
  return frozen === 'none' || frozen === keptSide ? keptSide : 'all';
}
