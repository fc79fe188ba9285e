import { render } from 'preact';
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';
import { AccountPage } from './accounts/account-page';
import { AccountsPage } from './accounts/accounts-page';
import { CustomerPage } from './accounts/customer-page';
import { monitorCluster } from './api/cluster-monitor';
import { apiPath } from './api/http';
import { type Access } from './api/types';
import { AccessContext } from './api/use-access';
import { useLoaded } from './api/use-loaded';
import { BooksPage } from './books/books-page';
import { EventsPage } from './events/events-page';
import { HomePage } from './home/home-page';
import { ClusterPage } from './operations/cluster-page';
import { LogPage } from './operations/log-page';
import { StreamPage, StreamsPage } from './operations/streams-page';
import { WebhooksPage } from './operations/webhooks-page';
import { Notices } from './shell/notices';
import { link, useRoute } from './shell/router';
import { Search } from './shell/search';
import { Sidebar } from './shell/sidebar';
import { useShownZone } from './shell/zone-choice';
import './styles/base.css';
import './styles/shell.css';
import './styles/components.css';
import { DetailPage } from './transactions/detail-page';
import { ProofPage } from './transactions/proof-page';
import { TransactionsPage } from './transactions/transactions-page';
import { keepFocusInside } from './ui/focus';
import { Card, Page } from './ui/layout';
import { Empty } from './ui/states';

const ACCESS_REFRESH_MS = 30_000;

function CurrentPage({ segments: [page = '', name, part] }: { segments: readonly string[] }) {
  switch (page) {
    case '':
      return <HomePage />;
    case 'transfers':
    case 'transactions':
      if (name === undefined) return <TransactionsPage />;
      return part === 'proof' ? (
        <ProofPage id={name} />
      ) : (
        <DetailPage id={name} isTransaction={page === 'transactions'} />
      );
    case 'accounts':
      if (name === undefined) return <AccountsPage />;
      return part === 'subaccounts' ? <CustomerPage name={name} /> : <AccountPage name={name} />;
    case 'books':
      return <BooksPage tab={name} />;
    case 'events':
      return <EventsPage />;
    case 'cluster':
      return <ClusterPage />;
    case 'streams':
      return name === undefined ? <StreamsPage /> : <StreamPage name={name} />;
    case 'webhooks':
      return <WebhooksPage />;
    case 'log':
      return <LogPage />;
    default:
      return (
        <Page title="Not found">
          <Card>
            <Empty title="There is no such page">
              <a href="#/">Go to Home</a>
            </Empty>
          </Card>
        </Page>
      );
  }
}

function App() {
  const { segments } = useRoute();
  const main = useRef<HTMLElement>(null);
  const access = useLoaded<Access>(apiPath(['access']), ACCESS_REFRESH_MS);
  const zone = useShownZone(access.value?.somewhere.includes('read') ?? false);
  useEffect(() => keepFocusInside(main.current!), []);
  const path = link(segments);
  const shownPath = useRef(path);
  useLayoutEffect(() => {
    if (shownPath.current === path) return;
    shownPath.current = path;
    // Move the focus and scroll to the top, as a browser does when it loads a new page.
    main.current?.focus();
    scrollTo(0, 0);
  }, [path]);
  // The URL fragment is used for routing, so the browser cannot jump to `#main` itself.
  const skipToContent = (event: Event): void => {
    event.preventDefault();
    main.current?.focus();
  };
  return (
    <AccessContext.Provider value={access.value}>
      <a class="skip" href="#main" onClick={skipToContent}>
        Skip to the content
      </a>
      <Sidebar page={segments[0] ?? ''} />
      <header class="topbar">
        <Search />
      </header>
      <main id="main" ref={main} tabIndex={-1}>
        <Notices />
        <CurrentPage key={`${path} ${zone}`} segments={segments} />
      </main>
    </AccessContext.Provider>
  );
}

void monitorCluster();
render(<App />, document.getElementById('app')!);
