/** The route is kept in the URL fragment, so that every view has a link that works on every node. */
import { type Parameters, queryOf } from '../api/http';
import { Store, useStore } from '../api/store';

export interface Route {
  readonly segments: readonly string[];
  readonly query: Readonly<Record<string, string>>;
}

function decodeSegment(segment: string): string {
  // Unlike decodeURIComponent, this parser accepts a stray percent sign in a URL that was typed by hand.
  return new URLSearchParams(`s=${segment.replaceAll(/[+&]/g, encodeURIComponent)}`).get('s') ?? '';
}

function readRoute(): Route {
  const [path = '', ...query] = location.hash.replace(/^#\/?/, '').split('?');
  return {
    segments: path.split('/').map(decodeSegment),
    query: Object.fromEntries(new URLSearchParams(query.join('?'))),
  };
}

const route = new Store(readRoute());
addEventListener('hashchange', () => route.set(readRoute()));

export function useRoute(): Route {
  useStore(route);
  return route.value;
}

export function link(segments: readonly string[], query: Parameters = {}): string {
  return `#/${segments.map(encodeURIComponent).join('/')}${queryOf(query)}`;
}

/** Changes query parameters of the current page. An empty value removes the parameter. */
export function setQuery(changes: Parameters): void {
  history.replaceState(null, '', link(route.value.segments, { ...route.value.query, ...changes }));
  route.set(readRoute());
}
