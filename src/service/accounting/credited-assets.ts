/** Refuses a chart under which the money of imported statements would be a negative asset. */
import { DEFAULT_LIMITS } from '../../group/limits';
import { Chart, type ChartEntry, MONEY_IN_LABEL } from '../../ledger/accounting/chart';
import { type Ledger } from '../../partitions/ledger';
import { fullAccess } from '../../security/access';
import { type CallContext } from '../call-context';
import { invalid } from '../errors';
import { readAccountPage } from '../ledger/account-pages';

interface ChartChange {
  readonly code: string;
  readonly entries: readonly ChartEntry[];
  readonly stored: readonly ChartEntry[];
}

/** An account that already is an asset passes, because this chart does not change its reports. */
export async function refuseCreditedAssets(
  ledger: Ledger,
  { code, entries, stored }: ChartChange,
  context: CallContext,
): Promise<void> {
  if (!entries.some(({ type }) => type === 'asset')) return;
  const [next, previous] = [new Chart({ strict: false, entries }), new Chart({ strict: false, entries: stored })];
  const isAsset = (chart: Chart, name: string): boolean => chart.entryOf(name)?.type === 'asset';
  // The check must see all accounts, also if the caller may set the chart without reading them.
  const ownContext = { ...context, access: fullAccess(context.caller) };
  const filter = { size: DEFAULT_LIMITS.pageItems, ledger: code, prefix: '', labels: { [MONEY_IN_LABEL]: 'credit' } };
  let token = '';
  do {
    const request = { ...filter, token };
    const { value } = await readAccountPage(ledger, DEFAULT_LIMITS, request, { level: 'LINEARIZABLE' }, ownContext);
    const found = value.accounts.find(({ account: { name } }) => isAsset(next, name) && !isAsset(previous, name));
    if (found) {
      const { account } = found;
      const subject = context.access.mayRead(account) ? account.name : 'an account that matches this entry';
      const message =
        `The statements of ${subject} were imported with incoming money as a credit, so it would be a negative asset. ` +
        `Undo those imports with \`ledger reverse\`, delete the account's label ${MONEY_IN_LABEL}, set the chart, and ` +
        'import the statements into a new account. If the signs are right as they are, only delete the label.';
      throw invalid(`accounts[${next.indexOf(account.name)}].type`, 'CHART_INVALID', message);
    }
    token = value.nextToken;
  } while (token !== '');
}
