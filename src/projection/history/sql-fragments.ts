/**
 * SQL fragments shared by several statements. The arguments of these functions are always SQL from this program, never
 * user input.
 */

/**
 * The smallest number of microseconds that a double may not hold exactly. Times at or above this value are stored as
 * `infinity` (see transfer-rows.ts).
 */
export const INFINITE_TIME = 2 ** 53;

/** Returns SQL that converts a parameter or column from microseconds since the Unix epoch to a timestamptz. */
export function timestampSql(micros: string): string {
  return timestampOfSql(`${micros}::text::bigint`);
}

/** Like {@link timestampSql}, for an expression of the type bigint. */
export function timestampOfSql(micros: string): string {
  return (
    `(CASE WHEN ${micros} >= ${INFINITE_TIME} THEN timestamptz 'infinity' ` +
    `ELSE timestamptz 'epoch' + ${micros} * interval '1 microsecond' END)`
  );
}

/** Returns SQL that converts a timestamptz to microseconds since the Unix epoch, as text. */
export function microsSql(moment: string): string {
  return (
    `(CASE WHEN ${moment} = 'infinity' THEN '${INFINITE_TIME}' ` +
    `ELSE ((extract(epoch FROM ${moment}) * 1000000)::bigint)::text END)`
  );
}

/**
 * Returns SQL for the offset of the last record at or before a time, or -1 if there is no such record.
 * {@link offsetBeforeSql} is similar, but excludes records at exactly that time.
 */
export function offsetAtSql(moment: string, group: string): string {
  return `ledger.offset_at(${moment}, ${group})`;
}

export function offsetBeforeSql(moment: string, group: string): string {
  return (
    `(CASE WHEN ${moment} = 'infinity' THEN ${offsetAtSql(moment, group)} ` +
    `ELSE ${offsetAtSql(`${moment} - interval '1 microsecond'`, group)} END)`
  );
}

/** Returns SQL for the last offset up to a list position, if every record is placed at the time of its batch. */
export function cutSql(moment: string, offset: string, group: string): string {
  return `greatest(${offsetBeforeSql(moment, group)}, least(${offsetAtSql(moment, group)}, ${offset}))`;
}

/**
 * Returns an SQL array literal of integers. A literal is used because a parameter that is cast from text would be
 * parsed again for each row.
 */
export function integersSql(values: readonly number[]): string {
  return `'{${values.join()}}'::integer[]`;
}

/** Returns SQL for the labels of the transfer `t` that the first change after an offset replaced, or null without such a change. */
export function labelsBeforeChangeSql(offset: string): string {
  return `(SELECT coalesce(c.labels_before, '{}') FROM ledger.label_changes c
   WHERE c.kind = 'transfer' AND c.key = t.log_offset AND c.log_offset > ${offset} ORDER BY c.log_offset LIMIT 1)`;
}
