import { useEffect, useState } from 'preact/hooks';
import { get } from './api';
import { Loading, useLoaded } from './loading';
import { type Account } from './api-types';
import { Statement } from './statement';
import { AccountLink, Table, Time } from './table';

interface AccountPage {
  readonly accounts: readonly Account[];
  readonly next_page_token: string;
}

const PAGE_SIZE = 100;

/** @param start the initial name prefix */
export function Accounts({ start = '' }: { start?: string | undefined }) {
  const [prefix, setPrefix] = useState(start);
  const path = `/api/v1/accounts?page_size=${PAGE_SIZE}&prefix=${encodeURIComponent(prefix)}`;
  const [extraPages, setExtraPages] = useState<{ path: string; pages: readonly AccountPage[] }>({ path, pages: [] });
  const pages = extraPages.path === path ? extraPages.pages : [];
  const first = useLoaded<AccountPage>(path);
  const loadMore = async (token: string): Promise<void> => {
    const page = await get<AccountPage>(`${path}&page_token=${encodeURIComponent(token)}`);
    setExtraPages({ path, pages: [...pages, page] });
  };
  const last = pages.at(-1) ?? first.value;
  const isEmpty = [first.value, ...pages].every((page) => !page || page.accounts.length === 0);
  // The server scans a limited number of accounts per page, so a page can be empty although later pages have matches.
  useEffect(() => {
    if (isEmpty && last && last.next_page_token !== '') void loadMore(last.next_page_token).catch(first.reload);
  }, [last]);
  return (
    <>
      <h1>Accounts</h1>
      <label>
        Names that begin with{' '}
        <input type="search" data-search value={prefix} onInput={(event) => setPrefix(event.currentTarget.value)} />
      </label>
      <Loading of={first}>
        {(page) => {
          const all = [page, ...pages];
          const next = all.at(-1)?.next_page_token ?? '';
          return (
            <>
              <Table
                caption="Accounts"
                head={['Name', 'Ledger', 'Balance#', 'Available#']}
                rows={all
                  .flatMap(({ accounts }) => accounts)
                  .map(({ name, ledger, balance }) => [
                    <AccountLink name={name} />,
                    ledger,
                    balance.posted,
                    balance.available ?? 'no limit',
                  ])}
                empty="No account has such a name."
              />
              {next !== '' && <button onClick={() => void loadMore(next)}>More</button>}
            </>
          );
        }}
      </Loading>
    </>
  );
}

export function AccountView({ name }: { name: string }) {
  const account = useLoaded<Account>(`/api/v1/accounts/${encodeURIComponent(name)}`, 2_000);
  return (
    <>
      <h1>{name}</h1>
      <Loading of={account}>
        {(found) => (
          <>
            <p class="balance">
              {found.balance.posted} {found.ledger}
            </p>
            <dl>
              <dt>Available</dt>
              <dd>{found.balance.available ?? 'no limit'}</dd>
              <dt>Limits</dt>
              <dd>
                {found.min_balance ?? 'no minimum'} to {found.max_balance ?? 'no maximum'}
              </dd>
              <dt>Opened</dt>
              <dd>
                <Time micros={found.opened_at} />
                {found.closed && ', closed since'}
              </dd>
            </dl>
            <Statement account={found} />
          </>
        )}
      </Loading>
    </>
  );
}
