/** Which new transfers an account refuses. The position in this list is stored in the log and in the account's row. */
export const FREEZES = ['none', 'debits', 'credits', 'all'] as const;
export type Freeze = (typeof FREEZES)[number];
