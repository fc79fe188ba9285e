/**
 * A new partition counts its rows, holds and transactions from this number, which is a multiple of CHAIN_ROWS. Only tests
 * and the simulator replace it, because they could never reach 2^32 by paying. They must then begin with rules version 5 or
 * later. Code that needs the beginning of the history uses this constant instead of 0.
 */
export const FIRST_NUMBER = 0 as number;
