import { partitionOfAccount } from '../../src/placement/account-placement';

const PLACEMENTS = [3, 4, 5, 6, 8].flatMap((partitions) => [false, true].map((hasKeys) => ({ partitions, hasKeys })));

/**
 * Appends a number to `stem`, so that the name shares the partition of `account`, as a grant must. This holds for up to six
 * partitions and for eight, with and without placement keys. If one of the two has a key, both must have the same.
 */
export function nameBeside(account: string, stem: string): string {
  for (let number = 0; number < 100_000; number++) {
    const name = `${stem}-${number}`;
    if (PLACEMENTS.every((one) => partitionOfAccount(name, one) === partitionOfAccount(account, one))) return name;
  }
  throw new Error(`No name that begins with ${stem} is in the partition of ${account}.`);
}
