import { useState } from 'preact/hooks';
import { get } from './http';
import { type Loaded, useAsync } from './use-loaded';

export interface Page {
  readonly next_page_token: string;
}

export interface Items<P, Item> {
  readonly items: readonly Item[];
  /** The page that was loaded last. */
  readonly last: P;
}

export interface Pages<P, Item> extends Loaded<Items<P, Item>> {
  /** Loads the next page. Undefined after the last page. */
  readonly loadMore: (() => Promise<void>) | undefined;
}

/**
 * Maximum number of consecutive empty pages to skip. The server scans a limited number of rows per page, so a page can
 * be empty although later pages have matches.
 */
export const MAX_EMPTY_PAGES = 50;

/**
 * Loads one page of a list.
 * @param path must have a query string
 */
export function getPage<P>(path: string, token: string): Promise<P> {
  return get<P>(token === '' ? path : `${path}&page_token=${encodeURIComponent(token)}`);
}

/** Loads the next page that has items. An empty token stands for the first page. */
export async function loadItems<P extends Page, Item>(
  loadPage: (token: string) => Promise<P>,
  itemsOf: (page: P) => readonly Item[],
  token: string,
  maxEmptyPages = MAX_EMPTY_PAGES,
): Promise<Items<P, Item>> {
  let last = await loadPage(token);
  for (let i = 0; i < maxEmptyPages && itemsOf(last).length === 0 && last.next_page_token !== ''; i++) {
    last = await loadPage(last.next_page_token);
  }
  return { items: itemsOf(last), last };
}

/**
 * Loads the first page of a list, and further pages on demand.
 *
 * @param variant distinguishes lists that have the same path but select different items
 */
export function usePages<P extends Page, Item>(
  path: string,
  itemsOf: (page: P) => readonly Item[],
  variant = '',
): Pages<P, Item> {
  return usePageSource(`${path} ${variant}`, (token) => getPage<P>(path, token), itemsOf, MAX_EMPTY_PAGES);
}

/** Like `usePages`, for any source of pages. `loadPage` gets an empty token for the first page. */
export function usePageSource<P extends Page, Item>(
  key: string,
  loadPage: (token: string) => Promise<P>,
  itemsOf: (page: P) => readonly Item[],
  maxEmptyPages: number,
): Pages<P, Item> {
  const first = useAsync(key, () => loadItems(loadPage, itemsOf, '', maxEmptyPages));
  const [extended, setExtended] = useState<{ first: unknown; value: Items<P, Item> }>();
  const value = extended && extended.first === first.value ? extended.value : first.value;
  if (!value || value.last.next_page_token === '') return { value, error: first.error, loadMore: undefined };
  const loadMore = async (): Promise<void> => {
    const { items, last } = await loadItems(loadPage, itemsOf, value.last.next_page_token, maxEmptyPages);
    setExtended({ first: first.value, value: { items: [...value.items, ...items], last } });
  };
  return { value, error: first.error, loadMore };
}
