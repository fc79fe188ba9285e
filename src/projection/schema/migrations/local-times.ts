import { SHORT_ZONE_NAMES } from './short-zone-names';
import { STATEMENTS_MIGRATION } from './statements';

/** The lookup is no function of its own, because the users of `daily_balances` might lack the privilege to call it. */
const ZONE_SQL = `  zone text := CASE WHEN strpos(time_zone, '/') > 0 THEN time_zone
    ELSE '${JSON.stringify(SHORT_ZONE_NAMES)}'::jsonb ->> upper(time_zone COLLATE "C") END;`;

const DAILY_BALANCES_SQL = STATEMENTS_MIGRATION.slice(
  STATEMENTS_MIGRATION.indexOf('CREATE OR REPLACE FUNCTION ledger.daily_balances'),
)
  .replace('  zone text := time_zone;', () => ZONE_SQL)
  .replace(`strpos(time_zone, '/') = 0 AND upper(time_zone) NOT IN ('UTC', 'GMT')`, 'zone IS NULL');

/**
 * Reads a local time like `Calendar.timeAt`. Postgres agrees with it, except that it always takes the second occurrence
 * of a repeated time, and counts an offset such as `UTC+2` towards the west. Its cast to `timestamp` drops an offset
 * and guesses the order of day and month, so text has a function of its own, which Postgres prefers for a literal.
 */
export const LOCAL_TIMES_MIGRATION = `
CREATE OR REPLACE FUNCTION ledger.time_in_zone(local_time timestamp, time_zone text) RETURNS timestamptz
LANGUAGE plpgsql STABLE PARALLEL SAFE STRICT AS $function$
DECLARE
  fixed text[] := regexp_match(time_zone, '^(?:UTC|GMT)?([+-])([0-9]{1,2})(?::?([0-9][0-9]))?$', 'i');
${ZONE_SQL}
  as_utc timestamptz := local_time AT TIME ZONE 'UTC';
  earlier timestamptz;
BEGIN
  IF fixed IS NOT NULL THEN
    RETURN as_utc - (fixed[1] || fixed[2] || ':' || coalesce(fixed[3], '00'))::interval;
  ELSIF zone IS NULL THEN
    RAISE EXCEPTION 'the time zone % is unknown or ambiguous', time_zone
      USING ERRCODE = 'invalid_parameter_value', HINT = 'Write a name such as Europe/Paris, or an offset such as UTC+2.';
  END IF;
  -- This moment has the offset of the day before.
  earlier := (local_time - interval '1 day') AT TIME ZONE zone + interval '24 hours';
  IF earlier AT TIME ZONE zone = local_time AND (local_time = date_trunc('day', local_time) OR earlier >= as_utc) THEN
    RETURN earlier;
  END IF;
  RETURN local_time AT TIME ZONE zone;
END
$function$;
COMMENT ON FUNCTION ledger.time_in_zone(timestamp, text) IS 'The moment that the APIs take a day or a local time in a zone to mean.';

CREATE OR REPLACE FUNCTION ledger.time_in_zone(local_time text, time_zone text) RETURNS timestamptz
LANGUAGE plpgsql STABLE PARALLEL SAFE STRICT AS $function$
DECLARE
  parts text[] := regexp_match(btrim(local_time),
    '^([0-9]{4}-[0-9][0-9]-[0-9][0-9])(?:[T ]([0-9][0-9]:[0-9][0-9](?::[0-9][0-9](?:[.][0-9]+)?)?) ?(Z|[+-][0-9][0-9](?::?[0-9][0-9])?)?)?$', 'i');
  moment timestamptz;
BEGIN
  IF parts IS NULL THEN
    RAISE EXCEPTION 'the time "%" is invalid', local_time
      USING ERRCODE = 'invalid_datetime_format', HINT = 'Write 2025-06-01, 2025-06-01 14:30 or 2025-06-01T14:30:00+02:00.';
  END IF;
  -- This also checks a zone that an offset makes unnecessary.
  moment := ledger.time_in_zone(concat_ws(' ', parts[1], parts[2])::timestamp, time_zone);
  RETURN CASE WHEN parts[3] IS NULL THEN moment ELSE local_time::timestamptz END;
END
$function$;
COMMENT ON FUNCTION ledger.time_in_zone(text, text) IS 'The same for ISO 8601 text, whose own offset takes precedence over the zone.';

${DAILY_BALANCES_SQL}`;
