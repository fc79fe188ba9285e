/**
 * The first rules version of each feature. docs/internals/rules-versions.md says how to add one. This file imports
 * nothing, so that any module can use it.
 */

/** Extras are stored with their rows; see RowExtras. */
export const ROW_EXTRAS_VERSION = 2;

/** The state has access keys, the policy, and the caller that wrote each transfer. */
export const ACCESS_CONTROL_VERSION = 3;
/** Group 0 stores the stream catalog, and produced records can have keys. */
export const STREAMS_VERSION = 3;

/** Snapshots contain the digests of records with idempotency keys. */
export const KEY_DIGESTS_VERSION = 4;
/** There are labels, conditions and splits, and holds can be posted in parts or adjusted. */
export const MONEY_FLOWS_VERSION = 4;
/** Ids are unique across partitions, and a transfer can wait for cross-partition transfers in flight. */
export const PARTITION_GUARANTEES_VERSION = 4;

/** A coordinator decides the requests that span partitions. */
export const COORDINATOR_VERSION = 5;
/** The tables keep nothing that is finished or replaced; see TableCleanup. */
export const CLEANUP_VERSION = 5;
/** There are forced transfers, freezes, spending limits and the other controls. */
export const CONTROLS_VERSION = 5;
/** A stream can have its own retention. */
export const STREAM_RETENTION_VERSION = 5;

/** The amount of a capture or refund of a transaction is net, and can be a share or be divided in order. */
export const NET_AMOUNTS_VERSION = 6;
/** A forced post needs no open hold. */
export const UNHELD_POSTS_VERSION = 6;
/** The posts of each hold are counted, so that a refund can tell whether it knows all of them. */
export const POST_COUNTS_VERSION = 6;
/** Freezes, limits and entries of a chart can be locked. */
export const LOCKED_SETTINGS_VERSION = 6;
/** Changes that have no id can have an idempotency key. */
export const CHANGE_KEYS_VERSION = 6;
/** A new cluster with placement keys places ids too. */
export const PLACED_IDS_VERSION = 6;
/** A payee postpones a request whose result depends on a hold from another partition. */
export const HELD_CREDITS_VERSION = 6;
/** The usage of a spending limit survives a change of its time zone, and follows a transaction's changes of its own holds. */
export const KEPT_USAGE_VERSION = 6;
/** A change of a transfer's labels stores its time. */
export const LABEL_TIMES_VERSION = 6;
/** A partition joins a round only if it has the coordinator's rules version. */
export const VERSIONED_ROUNDS_VERSION = 6;

/** A partitioned ledger refuses reserved names, and works around accounts that already have one. */
export const RESERVED_NAMES_VERSION = 7;
/** A webhook can be updated. */
export const WEBHOOK_UPDATES_VERSION = 7;
/** A partition applies a delivery whole, or undoes it and stops taking part in cross-partition requests. */
export const WHOLE_DELIVERIES_VERSION = 7;
/** A forced post without an amount takes only what has not been captured. */
export const UNCAPTURED_AMOUNTS_VERSION = 7;
/** A forced post gets the answer of rules version 5 if its hold ended, or was refused, under that version or an older one. */
export const KEPT_REFUSALS_VERSION = 7;
/** A part of a transaction is rounded and ordered so that no account dips below its level between the legs. */
export const STEADY_LEGS_VERSION = 7;
/** Only an administrator's chart can change the spending limits of a locked account. */
export const LOCKED_CHART_LIMITS_VERSION = 7;
/** The idempotency key of a label change counts for the transfer or for its transaction, not for both. */
export const LABEL_KEY_SCOPES_VERSION = 7;

/** A destination of a send can be filled up to a balance. */
export const UP_TO_VERSION = 8;
/** An account can be a grant, which a send spends through its owner. */
export const GRANTS_VERSION = 8;
/** The amount of a capture, void or refund of a transaction can name one of its ledgers. */
export const AMOUNT_LEDGER_VERSION = 8;
/** A part of a transaction can be divided among its payees first, and then in order among the payers of each. */
export const PER_PAYEE_VERSION = 8;

/**
 * Rows, holds and transactions may pass 2^32, and refunds, captures and voids have a reserve above the limits of a
 * partition; see group/partition-limits.ts. The tables need no check, because smaller numbers are stored as before.
 */
export const WIDE_NUMBERS_VERSION = 9;
/** A send of everything takes an overdraft only from a source with a bound, and a source with grants can have `keep`. */
export const UNBORROWED_ALL_VERSION = 9;
/** A grant never falls below zero, and its owner pays what a forced split cannot take from it. */
export const GRANT_FLOOR_VERSION = 9;
/** An owner's list keeps expired grants, which pay for earlier usage. Closed grants leave room for others. */
export const KEPT_GRANTS_VERSION = 9;
/** An owner's spending limits count what its grants pay in a send with grants. */
export const OWNERS_LIMITS_VERSION = 9;
/** The balances of a post, void or reversal of a transaction include what an owner of grants can spend. */
export const FOLLOW_UP_SPENDABLE_VERSION = 9;
/** The parts of a transaction are rounded on their running total, and an amount is never the sum of its transfers. */
export const RUNNING_TOTALS_VERSION = 9;
/** The reversal of a transaction releases the holds on the money that it returns. */
export const RELEASING_REFUNDS_VERSION = 9;
/** A part of a repayment follows the order of its destinations, and a part of a refund is taken back from grants first. */
export const ORDERED_PAYEES_VERSION = 9;
/** In a send with grants, every source pays every destination, or the send is refused. */
export const WIDE_SENDS_VERSION = 9;
/** The state keeps the names of revoked access keys. */
export const REVOKED_NAMES_VERSION = 9;
/** Every node can answer which forced transfers a payer made under rules version 5. */
export const OLD_FORCED_QUERY_VERSION = 9;
/** Only an administrator can close an account that has a locked setting, or a grant of such an account. */
export const LOCKED_CLOSING_VERSION = 9;
/** A chart is compared with a limited number of locked accounts. With more, only an administrator can change its limits. */
export const BOUNDED_LOCK_CHECK_VERSION = 9;
/** The changed notes of accounts are overwritten in place, and the texts of accounts are no longer compacted. */
export const OVERWRITTEN_NOTES_VERSION = 9;
/** A send can settle a reservation, and the note of a send without legs says whose it was. */
export const SETTLEMENTS_VERSION = 9;
/** The condition `available_gte` counts from zero on an account without a minimum balance, instead of always passing. */
export const BOUNDED_CONDITIONS_VERSION = 9;

/** The update of a webhook can keep some lists of its filter. */
export const KEPT_LISTS_VERSION = 10;
/** A named consumer stores its filter, and its threshold for the age of unprocessed records. */
export const CONSUMER_SETTINGS_VERSION = 10;
/** An update can freeze or unfreeze one side and keep the other, and can be refused if it drops a spending limit. */
export const KEPT_CONTROLS_VERSION = 10;

/** A new transfer cannot take the id of a transaction, nor a new transaction that of a transfer. */
export const EXCLUSIVE_IDS_VERSION = 10;
/** An expired grant pays nothing, even if a request names it. */
export const NAMED_EXPIRY_VERSION = 10;
/** The reversal of one transfer of a transaction releases the holds on the money that it returns. */
export const SINGLE_REFUNDS_VERSION = 10;
/** A ledger has a time zone. */
export const LEDGER_ZONES_VERSION = 10;
