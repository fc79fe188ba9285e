/**
 * Size of the outcome of one record. The log and Raft only store and copy outcomes; the ledger defines their content.
 */
export const OUTCOME_ROW_BYTES = 64;
