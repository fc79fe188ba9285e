import { type Content, type Facts } from './facts';

/**
 * Saves everything that the given transfers can change, and returns a function that restores it. Objects are restored
 * in place, because other objects refer to them.
 */
export function checkpointFacts(facts: Facts, contents: readonly Content[]): () => void {
  const { accounts, holdOf, holds, transfers } = facts;
  const known = contents.flatMap(({ to }) => [transfers.get(to), holdOf.get(to)]);
  const objects = [...accounts, ...known].filter((one) => one !== undefined);
  const copies = objects.map((object) => ({ ...object }));
  const isNew = contents.filter(({ id }) => !transfers.has(id));
  const [accountCount, holdCount] = [accounts.length, holds.length];
  return () => {
    objects.forEach((object, i) => {
      for (const key of Object.keys(object)) if (!(key in copies[i]!)) Reflect.deleteProperty(object, key);
      Object.assign(object, copies[i]);
    });
    accounts.length = accountCount;
    holds.length = holdCount;
    for (const { id } of isNew) {
      transfers.delete(id);
      holdOf.delete(id);
    }
  };
}
