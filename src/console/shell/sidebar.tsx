import { changeToken, hasToken } from '../api/http';
import { useAccess } from '../api/use-access';
import { Icon, type IconName } from '../ui/icon';

type Item = readonly [path: IconName, title: string];

const MONEY: readonly Item[] = [
  ['home', 'Home'],
  ['transactions', 'Transactions'],
  ['accounts', 'Accounts'],
  ['books', 'Books'],
];
const OPERATIONS: readonly Item[] = [
  ['cluster', 'Cluster'],
  ['streams', 'Streams'],
  ['webhooks', 'Webhooks'],
  ['log', 'Log'],
];

export function Sidebar({ page }: { page: string }) {
  const subject = useAccess()?.subject ?? '';
  const current = page === '' ? 'home' : page === 'transfers' ? 'transactions' : page;
  const item = ([path, title]: Item) => (
    <a key={path} href={path === 'home' ? '#/' : `#/${path}`} aria-current={path === current ? 'page' : undefined}>
      <Icon name={path} />
      {title}
    </a>
  );
  return (
    <nav class="sidebar" aria-label="Pages">
      <p class="brand">
        <span class="logo">
          <Icon name="logo" />
        </span>
        ledger-node
      </p>
      <div class="links">
        {MONEY.map(item)}
        <p class="section">Operations</p>
        {OPERATIONS.map(item)}
      </div>
      <div class="session">
        {subject !== '' && <p>Signed in as {subject}</p>}
        {hasToken() && (
          <button class="plain" onClick={() => changeToken(undefined)}>
            Sign out
          </button>
        )}
        <a href="/openapi.json">OpenAPI document</a>
      </div>
    </nav>
  );
}
