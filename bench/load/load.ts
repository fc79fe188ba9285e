/** The least that every load reports. Some peers' load generators report nothing else. */
export interface Rate {
  readonly perSecond: number;
}

/** Runs a load for about this many seconds. */
export type Load = (seconds: number) => Promise<Rate>;

/** Makes call number `n`, and resolves to the number of items that it carried. */
export type Call = (n: number) => Promise<number>;

/** Size of a produced value, which is about the size of one transfer's record. */
export const VALUE_BYTES = 128;

/** Number of records in the stream that a consumer reads from its start. */
export const STREAM_RECORDS = 50_000;
