/**
 * Loads the balances, the open holds and the statement of a page as one state. No request returns all three, so the
 * balances are read before and after the lists. They include a counter of their changes, so if both reads are equal,
 * nothing has changed in between.
 */
import { type ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { type Entry, type Statement, type TransferPage } from '../api/types';
import { type Loaded, useAsync, useDataVersion } from '../api/use-loaded';
import { getPage, type Items, loadItems, type Page, type Pages } from '../api/use-pages';
import { link, useRoute } from '../shell/router';
import { Notice } from '../ui/states';
import { Time } from '../ui/values';
import { type Hold, loadHolds } from './open-holds';
import { newestEntriesPath, type Subject } from './statement-card';

const MAX_ATTEMPTS = 2;

export interface PageSource<Figures> {
  readonly key: string;
  readonly refreshMs: number;
  readonly load: () => Promise<Figures>;
  /** Returns data that differs after every change of a balance. */
  readonly stateOf: (figures: Figures) => unknown;
  /** Returns whose holds and whose statement the page shows. */
  readonly listsOf: (figures: Figures) => { holds?: Subject | false; statement?: Subject | false };
  /** For accounts that never stand still: returns the figures at the statement's position, if those can be read. */
  readonly atStatement?: (figures: Figures, statement: Statement) => Promise<Figures | undefined>;
}

interface List<P, Item> extends Loaded<Items<P, Item>> {
  readonly load?: (token: string) => Promise<Items<P, Item>>;
}

interface Moment<Figures> {
  readonly figures: Figures;
  readonly holds: List<TransferPage, Hold>;
  readonly statement: List<Statement, Entry>;
  readonly filters: string;
  readonly readAtMs: number;
  readonly isExact: boolean;
}

export interface Lists {
  readonly holds: Pages<TransferPage, Hold>;
  readonly statement: Pages<Statement, Entry>;
  /** Says so if the page does not show the current state, or not exactly one state. */
  readonly notice: ComponentChildren;
}

const NO_LIST = { value: undefined, error: undefined };

/** A list that fails shows its error, and leaves the balances on the page. */
function firstPageOf<P, Item>(load: (token: string) => Promise<Items<P, Item>>): Promise<List<P, Item>> {
  return load('').then(
    (value) => ({ value, error: undefined, load }),
    (error: Error) => ({ value: undefined, error }),
  );
}

function loadEntries(path: string, token: string): Promise<Items<Statement, Entry>> {
  const loadPage = (next: string): Promise<Statement> => getPage(path, next);
  return loadItems(loadPage, ({ entries }) => entries, token);
}

async function loadMoment<Figures>(
  { load, stateOf, listsOf, atStatement }: PageSource<Figures>,
  first: Figures,
  query: Readonly<Record<string, string>>,
): Promise<Omit<Moment<Figures>, 'filters' | 'readAtMs'>> {
  for (let attempt = 1, before = first; ; attempt++) {
    const { holds: holder, statement: owner } = listsOf(before);
    const [holds, statement]: [List<TransferPage, Hold>, List<Statement, Entry>] = await Promise.all([
      holder ? firstPageOf((token) => loadHolds(holder, token)) : NO_LIST,
      owner ? firstPageOf((token) => loadEntries(newestEntriesPath(owner, query), token)) : NO_LIST,
    ]);
    const figures = await load();
    const isExact = JSON.stringify(stateOf(figures)) === JSON.stringify(stateOf(before));
    if (isExact) return { figures, holds, statement, isExact };
    if (attempt === MAX_ATTEMPTS) {
      const past = statement.value && (await atStatement?.(figures, statement.value.last));
      return {
        figures: past ?? before,
        holds,
        statement,
        isExact: past !== undefined && !holder && !listsOf(past).holds,
      };
    }
    before = figures;
  }
}

function pagesOf<P extends Page, Item>(list: List<P, Item>, keep: (longer: List<P, Item>) => void): Pages<P, Item> {
  const { value, error, load } = list;
  if (!value || !load || value.last.next_page_token === '') return { value, error, loadMore: undefined };
  const loadMore = async (): Promise<void> => {
    const { items, last } = await load(value.last.next_page_token);
    keep({ ...list, value: { items: [...value.items, ...items], last } });
  };
  return { value, error, loadMore };
}

function Outdated({ readAtMs, update }: { readAtMs: number; update: () => void }) {
  return (
    <Notice tone="info">
      The balances have changed since <Time micros={readAtMs * 1_000} withSeconds />. The page stays at that moment, so
      that you keep the rows that you have loaded.{' '}
      <button class="plain" onClick={update}>
        Show the current state
      </button>
    </Notice>
  );
}

const INEXACT = (
  <p class="muted">
    Money is moving here all the time, so the parts of this page were read a moment apart and may not add up.
  </p>
);

export function useOneMoment<Figures>(source: PageSource<Figures>): Loaded<Figures> & Lists {
  const { query } = useRoute();
  const filters = link([source.key], query);
  const version = `${filters} ${useDataVersion()}`;
  // The first balances are shown at once, because a statement waits for a projection that lags.
  const [early, setEarly] = useState<{ key: string; figures: Figures }>();
  const [kept, setKept] = useState<{ version: string; moment: Moment<Figures> }>();
  const load = async (): Promise<Moment<Figures>> => {
    const figures = await source.load();
    setEarly({ key: source.key, figures });
    return { ...(await loadMoment(source, figures, query)), filters, readAtMs: Date.now() };
  };
  const { value: live, error } = useAsync(source.key, load, source.refreshMs, filters);
  const moment = kept?.version === version ? kept.moment : live;
  if (moment?.filters !== filters) {
    const waiting = { value: undefined, error, loadMore: undefined };
    const value = early?.key === source.key ? early.figures : undefined;
    return { value, error, holds: waiting, statement: waiting, notice: null };
  }
  const keep = (change: Partial<Moment<Figures>>): void => setKept({ version, moment: { ...moment, ...change } });
  const stateText = ({ figures }: Moment<Figures>): string => JSON.stringify(source.stateOf(figures));
  const isOutdated = live !== undefined && live !== moment && stateText(live) !== stateText(moment);
  return {
    value: moment.figures,
    error,
    holds: pagesOf(moment.holds, (holds) => keep({ holds })),
    statement: pagesOf(moment.statement, (statement) => keep({ statement })),
    notice: isOutdated ? (
      <Outdated readAtMs={moment.readAtMs} update={() => setKept(undefined)} />
    ) : (
      !moment.isExact && INEXACT
    ),
  };
}
