import { ReconcileView } from '../reconcile/reconcile-view';
import { LedgerPage } from '../shell/ledger-choice';
import { link, useRoute } from '../shell/router';
import { Page, Tabs } from '../ui/layout';
import { PeriodsView } from './periods-view';
import { REPORT_TITLES, ReportView } from './report-view';
import { SumsView } from './sums-view';

const TABS = { ...REPORT_TITLES, sums: 'Sums', periods: 'Closed periods', reconcile: 'Reconcile' };

export function BooksPage({ tab = '' }: { tab: string | undefined }) {
  const { query } = useRoute();
  const currentTab = Object.hasOwn(TABS, tab) ? (tab as keyof typeof TABS) : 'balance-sheet';
  const tabs = Object.entries(TABS).map(([path, title]) => ({
    title,
    href: link(['books', path], { ...query, row: '' }),
    isCurrent: path === currentTab,
  }));
  // Reconciliation needs no choice of ledger, because the statement's account determines it.
  if (currentTab === 'reconcile')
    return (
      <Page title="Books">
        <Tabs label="Reports" tabs={tabs} />
        <ReconcileView />
      </Page>
    );
  return (
    <LedgerPage title="Books">
      {(ledger, codes) => (
        <>
          <Tabs label="Reports" tabs={tabs} />
          {currentTab === 'periods' ? (
            <PeriodsView ledger={ledger} />
          ) : currentTab === 'sums' ? (
            <SumsView ledger={ledger} />
          ) : (
            <ReportView kind={currentTab} ledger={ledger} codes={codes} />
          )}
        </>
      )}
    </LedgerPage>
  );
}
