import { render } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { Accounts, AccountView } from './accounts';
import { ClusterView } from './cluster';
import { Log } from './log';
import { Notices } from './notices';
import { Overview } from './overview';
import { ProofView } from './proof';
import { useSamples, type MonitorState } from './samples';
import { Search } from './search';
import { StreamList, StreamView } from './streams';
import './style.css';
import { Transfers, TransferView } from './transfers';
import { WebhookList } from './webhooks';

const PAGES = {
  '': 'Overview',
  accounts: 'Accounts',
  transfers: 'Transfers',
  log: 'Log',
  streams: 'Streams',
  cluster: 'Cluster',
  webhooks: 'Webhooks',
};

/**
 * Returns the current route. It is kept in the URL fragment, so that every view has a link that works on every node.
 */
function useRoute(): readonly string[] {
  const read = (): readonly string[] => location.hash.replace(/^#\/?/, '').split('/').map(decodeURIComponent);
  const [route, setRoute] = useState(read);
  useEffect(() => {
    const changed = (): void => {
      setRoute(read());
      // Move the focus and scroll to the top, as a browser does when it loads a new page.
      focusMain();
      scrollTo(0, 0);
    };
    addEventListener('hashchange', changed);
    return () => removeEventListener('hashchange', changed);
  }, []);
  return route;
}

function App() {
  const [page = '', name, part] = useRoute();
  const monitor = useSamples();
  useEffect(() => {
    document.title = [name ?? PAGES[page as keyof typeof PAGES], 'ledger-node'].join(' · ');
  }, [page, name]);
  return (
    <>
      <a class="skip" href="#main" onClick={skip}>
        Skip to the content
      </a>
      <nav aria-label="Pages">
        {Object.entries(PAGES).map(([path, title]) => (
          <a key={path} href={`#/${path}`} aria-current={path === page ? 'page' : undefined}>
            {title}
          </a>
        ))}
        <Search />
      </nav>
      <main id="main" tabIndex={-1}>
        <Notices {...monitor} />
        <Page page={page} name={name} part={part} monitor={monitor} />
      </main>
      <footer>
        <a href="/openapi.json">openapi.json</a> <a href="/metrics">metrics</a>
      </footer>
    </>
  );
}

/** Handles the skip link. The URL fragment is used for routing, so the browser cannot jump to `#main` itself. */
function skip(event: Event): void {
  event.preventDefault();
  focusMain();
}

function focusMain(): void {
  document.getElementById('main')?.focus();
}

interface PageProps {
  readonly page: string;
  readonly name: string | undefined;
  readonly part: string | undefined;
  readonly monitor: MonitorState;
}

function Page({ page, name, part, monitor }: PageProps) {
  const cluster = monitor.samples.findLast((sample) => sample.cluster)?.cluster;
  if (page === 'accounts') return name === undefined ? <Accounts /> : <AccountView key={name} name={name} />;
  if (page === 'find') return <Accounts key={name} start={name} />;
  if (page === 'transfers' && name !== undefined && part === 'proof') return <ProofView key={name} id={name} />;
  if (page === 'transfers') return name === undefined ? <Transfers /> : <TransferView key={name} id={name} />;
  if (page === 'webhooks') return <WebhookList />;
  if (page === '') return <Overview {...monitor} />;
  if (!cluster) return <p>Loading…</p>;
  if (page === 'cluster') return <ClusterView cluster={cluster} samples={monitor.samples} />;
  if (page === 'log') return <Log nextOffset={cluster.groups[0]?.next_offset ?? 0} />;
  if (page === 'streams')
    return name === undefined ? <StreamList cluster={cluster} /> : <StreamView key={name} name={name} />;
  return <p>There is no such page.</p>;
}

/** Pressing `/` focuses the search field. */
addEventListener('keydown', (event) => {
  const isTyping = event.target instanceof HTMLElement && event.target.matches('input, select, textarea');
  const search = ['main', 'nav']
    .map((part) => document.querySelector<HTMLElement>(`${part} [data-search]`))
    .find((found) => found !== null);
  if (event.key !== '/' || isTyping || !search) return;
  event.preventDefault();
  search.focus();
});

render(<App />, document.getElementById('app')!);
