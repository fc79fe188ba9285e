/**
 * A moment means the effective time in the functions too. They are replaced in place, because users' objects depend on
 * them, so the posting time gets functions with other names. The errors also get the present pages of the manual.
 */
import { requirePartSql } from './part-list';
import { REFUSE_RETIRED_SQL, SNAPSHOT_CHECK_SQL } from './retired-history';
import { balanceAtMomentSql, totalsAtMomentSql } from './shifted-records';
import { DAILY_BALANCES_SQL, dayOverloadsSql, TOTALS_TYPE_SQL } from './time-zones';

/** Holds have no effective time, and no single offset has such a balance, so those columns are null. */
export function effectiveTotalsSql(schema: string, partition: number): string {
  return `SELECT t.debits, t.credits, NULL::numeric, NULL::numeric, t.credits - t.debits, NULL::bigint
    FROM ${schema}.accounts a, ${totalsAtMomentSql(schema, partition, true)} b,
         ${schema}.dated_totals_until(a.handle, true, moment) counted, ${schema}.dated_totals_until(a.handle, false, moment) recorded,
         LATERAL (SELECT b.debits_posted + counted.debits - recorded.debits, b.credits_posted + counted.credits - recorded.credits) t (debits, credits)
   WHERE a.name = account_name AND (a.opened_at <= moment OR t.debits + t.credits > 0)`;
}

/** Points a message of a released migration, whose text cannot change, to the page that has its section now. */
function withPresentPage(text: string): string {
  return text.replace('docs/projection.md', 'docs/postgres.md');
}

export const MOMENT_OVERLOADS_SQL = [
  dayOverloadsSql('balance_at', TOTALS_TYPE_SQL, 'balance_before'),
  dayOverloadsSql('posting_balance_at', TOTALS_TYPE_SQL, 'posting_balance_before'),
  dayOverloadsSql('effective_balance', 'numeric', 'effective_balance_before'),
].join('');

export const EFFECTIVE_DEFAULT_MIGRATION = `
CREATE OR REPLACE FUNCTION ledger.posting_balance_at(account_name text, moment timestamptz) RETURNS ${TOTALS_TYPE_SQL}
LANGUAGE sql STABLE PARALLEL SAFE ROWS 1 AS $function$
  ${balanceAtMomentSql('ledger', 0)}
$function$;
COMMENT ON FUNCTION ledger.posting_balance_at(text, timestamptz) IS 'The totals of an account as the ledger had recorded them at a time.';

CREATE OR REPLACE FUNCTION ledger.posting_balance_before(account_name text, moment timestamptz) RETURNS ${TOTALS_TYPE_SQL}
LANGUAGE plpgsql STABLE PARALLEL SAFE ROWS 1 AS $function$
BEGIN
  RETURN QUERY SELECT * FROM ledger.posting_balance_at(account_name, moment - interval '1 microsecond');
END
$function$;
COMMENT ON FUNCTION ledger.posting_balance_before(text, timestamptz) IS 'Like posting_balance_at, without what was recorded at exactly that time.';
GRANT EXECUTE ON FUNCTION ledger.posting_balance_at(text, timestamptz), ledger.posting_balance_before(text, timestamptz) TO PUBLIC;
${dayOverloadsSql('posting_balance_before', TOTALS_TYPE_SQL)}

CREATE OR REPLACE FUNCTION ledger.balance_at(account_name text, moment timestamptz) RETURNS ${TOTALS_TYPE_SQL}
LANGUAGE sql STABLE PARALLEL SAFE ROWS 1 AS $function$
  ${effectiveTotalsSql('ledger', 0)}
$function$;
COMMENT ON FUNCTION ledger.balance_at(text, timestamptz) IS 'The posted totals of an account by effective time. The other columns are null.';
${MOMENT_OVERLOADS_SQL}

${DAILY_BALANCES_SQL.replace(`DEFAULT 'posting'`, `DEFAULT 'effective'`).replace('ledger.balance_before(', 'ledger.posting_balance_before(')}

${withPresentPage(REFUSE_RETIRED_SQL).replace('CREATE', 'CREATE OR REPLACE').replace(`ZONE 'UTC'`, `ZONE 'UTC0'`)}
${withPresentPage(requirePartSql(SNAPSHOT_CHECK_SQL))}`;
