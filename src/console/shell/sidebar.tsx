import { useEffect, useRef } from 'preact/hooks';
import { changeToken, download, hasToken } from '../api/http';
import { type Access } from '../api/types';
import { useAccess } from '../api/use-access';
import { Icon, type IconName } from '../ui/icon';
import { TaskButton } from '../ui/states';
import { ZoneChoice } from './zone-choice';

/** An entry of the sidebar. `isOffered` hides a page that the caller has no permission to use. */
type Item = readonly [path: IconName, title: string, isOffered?: (access: Access) => boolean];

const MONEY_ITEMS: readonly Item[] = [
  ['home', 'Home'],
  ['transactions', 'Transactions'],
  ['accounts', 'Accounts'],
  ['books', 'Books'],
  ['events', 'Events'],
];
const OPERATIONS_ITEMS: readonly Item[] = [
  ['cluster', 'Cluster'],
  [
    'streams',
    'Streams',
    ({ somewhere }) => somewhere.some((action) => ['consume', 'produce', 'admin'].includes(action)),
  ],
  ['webhooks', 'Webhooks', ({ everywhere }) => everywhere.includes('admin')],
  ['log', 'Log', ({ everywhere }) => everywhere.includes('consume')],
];

export function Sidebar({ page }: { page: string }) {
  const access = useAccess();
  const subject = access?.subject ?? '';
  const currentSection = page === '' ? 'home' : page === 'transfers' ? 'transactions' : page;
  const links = useRef<HTMLDivElement>(null);
  useEffect(() => {
    // On a phone, the links scroll sideways. `scrollIntoView` would also move the point from which Tab continues.
    const current = links.current?.querySelector<HTMLElement>('[aria-current]');
    if (current) links.current?.scrollTo({ left: current.offsetLeft - innerWidth / 2 });
  }, [currentSection]);
  const renderItem = ([path, title]: Item) => (
    <a
      key={path}
      href={path === 'home' ? '#/' : `#/${path}`}
      aria-current={path === currentSection ? 'page' : undefined}
    >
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
      <div class="links" ref={links}>
        {MONEY_ITEMS.map(renderItem)}
        <p class="section">Operations</p>
        {OPERATIONS_ITEMS.filter(([, , isOffered]) => !access || !isOffered || isOffered(access)).map(renderItem)}
      </div>
      <div class="session">
        {subject !== '' && <p>Signed in as {subject}</p>}
        <ZoneChoice />
        {hasToken() && (
          <button class="plain" onClick={() => changeToken(undefined)}>
            Sign out
          </button>
        )}
        {hasToken() ? (
          // A browser sends no token when it follows a link.
          <TaskButton run={() => download('/openapi.json', 'openapi.json')}>OpenAPI document</TaskButton>
        ) : (
          <a href="/openapi.json">OpenAPI document</a>
        )}
      </div>
    </nav>
  );
}
