import { type Freeze } from '../../ledger/commands/freezes';
import { type Labels } from '../../ledger/labels/labels';
import { type ImportedSpendingLimit, type Lock } from './row-columns';
import { type ImportedGrant } from './grant-values';
import { type InputRecord } from './input-records';
import { type Need } from './needs';

/** The fields that the columns of a file can set. They have the names and meanings of the client's `TransferInput`. */
export interface NamedTransfer {
  readonly id: string;
  readonly debitAccount?: string;
  readonly creditAccount?: string;
  readonly amount?: string;
  readonly ledger?: string;
  readonly code?: number;
  readonly userData?: bigint;
  readonly metadata?: Uint8Array;
  readonly kind?: 'plain' | 'pending' | 'post' | 'void' | 'adjust';
  readonly keepRest?: boolean;
  readonly wholeTransaction?: boolean;
  readonly force?: boolean;
  readonly labels?: Labels;
  readonly pendingId?: string;
  readonly timeoutMs?: number;
  readonly balancing?: boolean;
  readonly reverses?: string;
  readonly effectiveTime?: number;
  readonly importedTime?: number;
}

/** The account fields that the columns of a file can set. They match the client's `AccountInput`. */
export interface ImportedAccountFields {
  readonly name: string;
  readonly ledger: string;
  readonly minBalance?: string | null;
  readonly maxBalance?: string;
  readonly grant?: ImportedGrant;
  readonly spendingLimits?: readonly ImportedSpendingLimit[];
  readonly labels?: Labels;
  readonly userData?: bigint;
  readonly metadata?: Uint8Array;
  readonly importedTime?: number;
}

/** Ids exactly as they appear in the file, if that differs from their parsed (trimmed) form. */
export type VerbatimIds = Readonly<Partial<Record<'id' | 'pendingId' | 'reverses' | 'transaction', string>>>;

/** Describes where the id of a statement row comes from. */
export interface RowOrigin {
  /** The account that the statement belongs to. */
  readonly ownAccount: string;
  /** Whether the id comes from the file. */
  readonly hasBankId: boolean;
  readonly hasContentId: boolean;
  /** The content from which the id was derived, if it was. */
  readonly contentKey?: string | undefined;
  /** Position among the rows with identical content, starting at 1. */
  readonly occurrence: number | undefined;
  /** The texts of these fields. `eventId` is empty in a provider's row without one, and undefined in other files. */
  readonly reference?: string | undefined;
  readonly eventId?: string | undefined;
  /** Returns the cells that can contain a reference. */
  readonly textCells?: () => string[];
}

/** A parsed row: a transfer, an account, or an error. */
export interface ImportRow {
  readonly record: InputRecord;
  readonly transfer?: NamedTransfer;
  /** Fee transfer, applied atomically with `transfer`. */
  readonly fee?: NamedTransfer;
  readonly account?: ImportedAccountFields;
  /** An account cannot be opened frozen, closed or locked, so these need a second call. */
  readonly controls?: { readonly frozen?: Freeze; readonly closed?: boolean; readonly lock?: Lock };
  /** When the hold of a copied row must expire. The time that is left on sending replaces the transfer's timeout. */
  readonly expiresAt?: number;
  readonly parseError?: string;
  /** The same error, with the options that settle it if there are any. */
  readonly mistake?: string | Need;
  /**
   * The line number of the record. For a row from a file of refused rows, this is the row's line number in the original
   * file.
   */
  readonly line: number;
  /**
   * Id of the row's transaction. Empty if the row has no transaction. Undefined if the row cannot be parsed, so that
   * its transaction is unknown.
   */
  readonly transaction: string | undefined;
  readonly verbatim?: VerbatimIds;
  readonly origin?: RowOrigin;
}

/** Returns the transfer of a row, followed by its fee transfer if it has one. */
export function transfersOf({ transfer, fee }: ImportRow): NamedTransfer[] {
  if (!transfer) return [];
  return fee ? [transfer, fee] : [transfer];
}
