/** Tracks which node the console calls: the node that served the page, or another one while that node is down. */
import { useEffect, useState } from 'preact/hooks';

/** Base URL of the node that served the page. It is empty, so that requests use relative URLs. */
export const HOME = '';

let current = HOME;
const watchers = new Set<(url: string) => void>();

export function currentNode(): string {
  return current;
}

export function switchToNode(url: string): void {
  if (url === current) return;
  current = url;
  for (const changed of watchers) changed(url);
}

/** Hook version of `currentNode`, which re-renders the component when the node changes. */
export function useCurrentNode(): string {
  const [url, setUrl] = useState(current);
  useEffect(() => {
    setUrl(current);
    watchers.add(setUrl);
    return () => void watchers.delete(setUrl);
  }, []);
  return url;
}
