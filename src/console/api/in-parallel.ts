/**
 * Maximum number of concurrent requests. A browser opens six connections to a node, and one connection is left free for
 * the page's other requests.
 */
const MAX_CONCURRENT_REQUESTS = 5;

/**
 * Calls `load` for each item, several items at a time, and returns the results in the order of the items. If a call
 * fails, no more calls are started.
 */
export async function inParallel<Item, T>(items: readonly Item[], load: (item: Item) => Promise<T>): Promise<T[]> {
  const results: T[] = [];
  const queuedItems = [...items.entries()].reverse();
  const drainQueue = async (): Promise<void> => {
    for (let next = queuedItems.pop(); next; next = queuedItems.pop()) results[next[0]] = await load(next[1]);
  };
  await Promise.all(Array.from({ length: MAX_CONCURRENT_REQUESTS }, drainQueue)).finally(() => queuedItems.splice(0));
  return results;
}
