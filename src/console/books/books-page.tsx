import { LedgerPage } from '../shell/ledger-choice';
import { link, useRoute } from '../shell/router';
import { Tabs } from '../ui/layout';
import { PeriodsView } from './periods-view';
import { REPORT_TITLES, type ReportKind, ReportView } from './report-view';

const TABS = { ...REPORT_TITLES, periods: 'Closed periods' };

export function BooksPage({ tab = '' }: { tab: string | undefined }) {
  const { query } = useRoute();
  const current = Object.hasOwn(TABS, tab) ? (tab as ReportKind | 'periods') : 'balance-sheet';
  const tabs = Object.entries(TABS).map(([path, title]) => ({
    title,
    href: link(['books', path], query),
    isCurrent: path === current,
  }));
  return (
    <LedgerPage title="Books">
      {(ledger) => (
        <>
          <Tabs label="Reports" tabs={tabs} />
          {current === 'periods' ? <PeriodsView ledger={ledger} /> : <ReportView kind={current} ledger={ledger} />}
        </>
      )}
    </LedgerPage>
  );
}
