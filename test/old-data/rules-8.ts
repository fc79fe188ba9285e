/** What was stored under rules version 8, whose requests the service no longer writes. README.md describes the file. */
import { NEWEST_RULES_VERSION } from '../../src/ledger/rules-versions';
import { Shop } from '../partitions/shop';
import { SingleNodePort } from '../support/single-node-port';
import { type OldLog, readOldData } from './old-data';

interface Recording extends OldLog {
  /** What the client of 0.7.0 has answered to each settlement. */
  readonly answers?: Record<string, { readonly posted: string; readonly sent: string; readonly ids: string[] }>;
}

export function recordingOfRules8(name: 'refunds' | 'grants' | 'settlements', partitions: number): Recording {
  return readOldData<Record<string, Recording>>('rules-8')[`${name} ${partitions}`]!;
}

/** Returns a shop that has applied the log at its recorded times, and has then switched to the newest rules. */
export function upgradedShop({ rules, partitions, entries }: OldLog): Shop {
  const shop = new Shop(partitions, undefined, (number) => {
    const group = new SingleNodePort(rules);
    group.isPartitioned = partitions > 1;
    group.switchRules(rules);
    for (const [partition, kind, count, payload, time] of entries) {
      if (partition !== number) continue;
      // A commit advances the clock by a millisecond.
      group['time'] = time - 1_000;
      group['commit']({ type: 1, kind, count, chunk: Buffer.from(payload, 'base64'), subject: '' });
    }
    group.switchRules(NEWEST_RULES_VERSION);
    return group;
  });
  shop.ledger['partitions']['positionsIn'] = () => [];
  // The log has used the first ids.
  shop['ids'] = 1_000_000;
  return shop;
}
