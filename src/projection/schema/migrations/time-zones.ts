import { AMBIGUOUS_ZONES_MIGRATION } from './ambiguous-zones';

/** Names the zone that the caller of `ledger sql` has given, as Postgres writes it. It takes precedence over a ledger's. */
export const GIVEN_ZONE_SETTING = 'ledger_node.time_zone';

const GIVEN_ZONE_SQL = `nullif(current_setting('${GIVEN_ZONE_SETTING}', true), '')`;

/** The readers of other tables need no privilege for the new one. */
const DEFINER_OPTIONS =
  'LANGUAGE plpgsql STABLE PARALLEL SAFE STRICT SECURITY DEFINER SET search_path = pg_catalog, pg_temp';

/**
 * Postgres 18 reads `UTC` as the abbreviation of the connection's zone if that is called `UTC-2`, so the functions set
 * their own zone. Without a zone, each ledger's days are its own. Postgres counts an offset towards the west.
 */
export const DAILY_BALANCES_SQL = AMBIGUOUS_ZONES_MIGRATION.slice(
  AMBIGUOUS_ZONES_MIGRATION.indexOf('CREATE OR REPLACE FUNCTION ledger.daily_balances'),
)
  .replace(`time_zone text DEFAULT 'UTC'`, `time_zone text DEFAULT ''`)
  .replace('SET jit = off', `SET jit = off SET timezone = 'UTC'`)
  .replace(
    '  ELSIF zone IS NULL THEN',
    () => `  ELSIF time_zone = '' THEN\n    zone := ${GIVEN_ZONE_SQL};\n  ELSIF zone IS NULL THEN`,
  )
  .replace('SELECT from_day + n AS day,', 'SELECT from_day + n AS day, z.code,')
  .replaceAll('AT TIME ZONE zone', 'AT TIME ZONE z.name')
  .replace(
    '- 1) n) d,',
    () => `- 1) n,
                 (SELECT c.code, coalesce(zone, CASE WHEN own ~ '^[+-]' THEN 'UTC' || translate(own, '+-', '-+') ELSE own END, 'UTC') AS name
                    FROM (SELECT DISTINCT unnest(codes) AS code) c, ledger.time_zone_of(c.code) own) z) d,`,
  )
  .replace('   GROUP BY 1, 2,', '   WHERE d.code = a.code\n   GROUP BY 1, 2,');

/**
 * Postgres casts a literal to `timestamptz` in the connection's zone, before a function sees it. It prefers a function
 * that takes text, so these overloads get the day as it was written.
 * @param name a function that takes an account's name and a moment
 * @param instead the function to use for a day, if this one includes its moment and therefore refuses a bare day
 */
export function dayOverloadsSql(name: string, returns: string, instead?: string): string {
  const checked = (textSql: string): string => (instead ? `ledger.require_moment(${textSql}, '${instead}')` : textSql);
  // A time such as 23:59:59 also stands for the end of its day. The functions for an end check that themselves.
  const checkSql = (textSql: string): string =>
    instead && !name.startsWith('posting_')
      ? `SELECT ledger.require_whole_day(coalesce(account_name, ''), ledger.time_of(account_name, ${textSql}) + interval '1 microsecond')\n   WHERE strpos(${textSql}, '23:59') > 0;\n  `
      : '';
  const overloadSql = (type: string, textSql: string): string => `
CREATE OR REPLACE FUNCTION ledger.${name}(account_name text, moment ${type}) RETURNS ${returns}
LANGUAGE sql STABLE PARALLEL SAFE AS $function$
  ${checkSql(textSql)}SELECT * FROM ledger.${name}(account_name, ledger.time_of(account_name, ${checked(textSql)}))
$function$;
COMMENT ON FUNCTION ledger.${name}(text, ${type}) IS 'Reads ${instead ? '' : 'a day, or '}a time without an offset, in the zone of the account''s ledger.';
GRANT EXECUTE ON FUNCTION ledger.${name}(text, ${type}) TO PUBLIC;`;
  return [
    overloadSql('text', 'moment'),
    overloadSql('date', `to_char(moment::timestamp, 'YYYY-MM-DD')`),
    overloadSql('timestamp', `to_char(moment, 'YYYY-MM-DD HH24:MI:SS.US')`),
  ].join('');
}

export const TOTALS_TYPE_SQL = `TABLE (debits_posted numeric, credits_posted numeric, debits_pending numeric, credits_pending numeric,
  posted numeric, as_of_offset bigint)`;

export const DAY_CHECKS_SQL =
  'ledger.earlier_time_zones(), ledger.require_whole_day(text, timestamptz), ledger.require_moment(text, text)';

/** The SQLSTATE of an end that divides a day which was written in an earlier zone. */
const DIVIDED_DAY_CODE = 'LN003';

/**
 * The check of service/accounting/divided-days.ts. It reads the transfers as its caller, so it reveals no hidden row.
 */
const EARLIER_DAYS_SQL = `
CREATE OR REPLACE FUNCTION ledger.earlier_time_zones() RETURNS TABLE (code text, earlier text, present text, until timestamptz)
${DEFINER_OPTIONS} ROWS 1 AS $function$
BEGIN
  RETURN QUERY SELECT z.ledger::text COLLATE "default", z.earlier COLLATE "default", z.present COLLATE "default", z.since FROM (
    SELECT t.ledger, t.since, lag(t.time_zone, 1, 'UTC') OVER (PARTITION BY t.ledger ORDER BY t.log_offset) AS earlier,
           first_value(t.time_zone) OVER (PARTITION BY t.ledger ORDER BY t.log_offset DESC) AS present
      FROM ledger.time_zones t) z JOIN ledger.ledgers l ON l.code = z.ledger
   WHERE z.earlier <> z.present AND z.since > l.created_at;
END
$function$;
COMMENT ON FUNCTION ledger.earlier_time_zones() IS 'The zones that ledgers had before their present ones, and until when.';

CREATE OR REPLACE FUNCTION ledger.require_whole_day(account_name text, moment timestamptz) RETURNS void
LANGUAGE plpgsql STABLE PARALLEL SAFE AS $function$
DECLARE
  z record;
  owner record;
  today timestamp;
  written timestamptz;
BEGIN
  FOR z IN SELECT * FROM ledger.earlier_time_zones() WHERE isfinite(moment) LOOP
    SELECT a.handle, a.ledger INTO owner FROM ledger.accounts a WHERE a.name = account_name COLLATE "C";
    CONTINUE WHEN account_name IS NOT NULL AND owner.ledger IS DISTINCT FROM z.code COLLATE "C";
    -- Postgres counts an offset towards the west.
    today := date_trunc('day', (moment + interval '1 minute')
      AT TIME ZONE CASE WHEN z.present ~ '^[+-]' THEN '<OWN>' || translate(z.present, '+-', '-+') WHEN z.present = 'UTC' THEN 'UTC0' ELSE z.present END);
    CONTINUE WHEN ledger.time_in_zone(today, z.present) < moment
               OR ledger.time_in_zone(today, z.present) = moment + interval '1 microsecond';
    FOR n IN -1..1 LOOP
      written := ledger.time_in_zone(today + n * interval '1 day', z.earlier);
      CONTINUE WHEN (written < moment) = (n < 0);
      PERFORM FROM ledger.transfers t
        WHERE t.effective_time = written
          AND (t.ledger = z.code COLLATE "C" AND t.result = 'ok' AND t.amount_moved > 0 AND t.time < z.until
               AND (account_name IS NULL OR owner.handle IN (t.debit_account, t.credit_account))) IS TRUE
        ORDER BY t.effective_time, t.log_offset LIMIT 1;
      IF FOUND THEN
        RAISE EXCEPTION 'divided_day: transfers are dated % in the time zone %, which the ledger % had then, and would count on another day in %. Give that zone, or write ledger.time_in_zone(''%'', ''%'')',
          to_char(today + n * interval '1 day', 'YYYY-MM-DD'), z.earlier, z.code, z.present, to_char(today, 'YYYY-MM-DD'), z.earlier
          USING ERRCODE = '${DIVIDED_DAY_CODE}';
      END IF;
    END LOOP;
  END LOOP;
END
$function$;
COMMENT ON FUNCTION ledger.require_whole_day(text, timestamptz) IS 'Fails if an end divides a day that an account, or with NULL any account, got in an earlier zone of its ledger.';

CREATE OR REPLACE FUNCTION ledger.require_moment(local_time text, instead text) RETURNS text
LANGUAGE plpgsql STABLE PARALLEL SAFE STRICT AS $function$
BEGIN
  IF btrim(local_time) ~* '^([0-9]{4}[-/]?[0-9]{1,2}[-/]?[0-9]{1,2}|today|yesterday|tomorrow)$' THEN
    RAISE EXCEPTION '% is a whole day, not a moment. For the end of that day, call ledger.% with ''%''',
      local_time, instead, to_char(local_time::timestamp + interval '1 day', 'YYYY-MM-DD') USING ERRCODE = 'invalid_parameter_value';
  END IF;
  RETURN local_time;
END
$function$;
COMMENT ON FUNCTION ledger.require_moment(text, text) IS 'Returns a time as it is, and fails for a bare day.';
GRANT EXECUTE ON FUNCTION ${DAY_CHECKS_SQL} TO PUBLIC;

CREATE OR REPLACE FUNCTION ledger.balance_before(account_name text, moment timestamptz) RETURNS ${TOTALS_TYPE_SQL}
LANGUAGE plpgsql STABLE PARALLEL SAFE ROWS 1 AS $function$
BEGIN
  PERFORM ledger.require_whole_day(coalesce(account_name, ''), moment);
  RETURN QUERY SELECT * FROM ledger.balance_at(account_name, moment - interval '1 microsecond');
END
$function$;

CREATE OR REPLACE FUNCTION ledger.effective_balance_before(account_name text, moment timestamptz) RETURNS numeric
LANGUAGE plpgsql STABLE PARALLEL SAFE AS $function$
BEGIN
  PERFORM ledger.require_whole_day(coalesce(account_name, ''), moment);
  RETURN ledger.effective_balance(account_name, moment - interval '1 microsecond');
END
$function$;`;

export const TIME_ZONES_MIGRATION = `
CREATE TABLE ledger.time_zones (
  log_offset bigint PRIMARY KEY,
  ledger text COLLATE "C" NOT NULL,
  time_zone text COLLATE "C" NOT NULL,
  since timestamptz NOT NULL
);
COMMENT ON TABLE ledger.time_zones IS 'Each time zone that a ledger was given. The row with the highest offset applies.';

CREATE OR REPLACE FUNCTION ledger.time_zone_of(ledger_code text) RETURNS text ${DEFINER_OPTIONS} AS $function$
BEGIN
  RETURN (SELECT z.time_zone FROM ledger.time_zones z WHERE z.ledger = ledger_code COLLATE "C" ORDER BY z.log_offset DESC LIMIT 1);
END
$function$;
COMMENT ON FUNCTION ledger.time_zone_of(text) IS 'The time zone of a ledger, or NULL if none was set.';

CREATE OR REPLACE FUNCTION ledger.time_of(account_name text, local_time text) RETURNS timestamptz ${DEFINER_OPTIONS} AS $function$
DECLARE
  zone text;
BEGIN
  IF ${GIVEN_ZONE_SQL} IS NULL
     AND btrim(local_time) ~ '^[0-9]{4}[-/]?[0-9]{1,2}[-/]?[0-9]{1,2}([T ]+[0-9]{1,2}:[0-9]{2}(:[0-9]{2}([.][0-9]+)?)?)?$' THEN
    SELECT ledger.time_zone_of(a.ledger) INTO zone FROM ledger.accounts a WHERE a.name = account_name COLLATE "C" LIMIT 1;
  END IF;
  RETURN CASE WHEN zone IS NULL THEN local_time::timestamptz ELSE ledger.time_in_zone(local_time::timestamp, zone) END;
END
$function$;
COMMENT ON FUNCTION ledger.time_of(text, text) IS 'The moment that a day or a local time means in the ledger of an account.';
GRANT EXECUTE ON FUNCTION ledger.time_zone_of(text), ledger.time_of(text, text) TO PUBLIC;
${EARLIER_DAYS_SQL}
${dayOverloadsSql('balance_before', TOTALS_TYPE_SQL)}
${dayOverloadsSql('effective_balance_before', 'numeric')}

ALTER FUNCTION ledger.time_in_zone(timestamp, text) SET timezone = 'UTC';

-- A setting would keep this function from being inlined, so it names UTC in a way that is no abbreviation.
CREATE OR REPLACE FUNCTION ledger.dated_totals_until(of_account bigint, effective boolean, moment timestamptz)
RETURNS TABLE (debits numeric, credits numeric) LANGUAGE sql STABLE PARALLEL SAFE ROWS 1 AS $function$
  SELECT coalesce(sum(p.debits), 0), coalesce(sum(p.credits), 0) FROM (
    SELECT t.debits, t.credits FROM ledger.dated_totals t
     WHERE t.account = of_account AND t.by_effective = effective AND t.level = 2 AND t.at < date_trunc('day', moment, 'UTC0')
    UNION ALL
    SELECT t.debits, t.credits FROM ledger.dated_totals t
     WHERE t.account = of_account AND t.by_effective = effective AND t.level = 1
       AND t.at >= date_trunc('day', moment, 'UTC0') AND t.at < date_trunc('hour', moment, 'UTC0')
    UNION ALL
    SELECT t.debits, t.credits FROM ledger.dated_totals t
     WHERE t.account = of_account AND t.by_effective = effective AND t.level = 0
       AND t.at >= date_trunc('hour', moment, 'UTC0') AND t.at <= moment) p
$function$;

${DAILY_BALANCES_SQL}`;
