import { type Command, encodeCommand } from '../../src/ledger/codecs/command-codec';
import { encodeRulesVersion, RULES_VERSIONS } from '../../src/ledger/rules-versions';
import { BatchKind } from '../../src/log/batch';
import { encodeRows, encodeValues } from '../../src/log/chunk';
import { createLedger, openAccount, packed, transfer } from '../ledger/ledger-under-test';
import type { NextBatch } from '../support/batch-chain';
import { type StorageFlags, type StorageKit } from '../group/storage-kit';
import { MIN_RUN_OPTIONS } from './machine-with-runs';
import { encodePackedRows } from '../support/record-bytes';

/** Runs have the minimum number of rows, and every spilled row is evicted from memory. */
export const WITH_RUNS: StorageFlags = { segmentBytes: 64 * 1024, retentionBytes: 0, ids: MIN_RUN_OPTIONS };

export function commands(list: readonly Command[]): NextBatch {
  return { count: list.length, payload: encodeValues(1, list.map(encodeCommand)) };
}

/** A ledger with the accounts 1 (without a lower limit) and 2. */
export function accounts(): NextBatch {
  return commands([createLedger('USD'), openAccount('bank', { min: 'none' }), openAccount('shop')]);
}

/** Transfers with the ids `from`, `from` + 1, … from account 1 to account 2. */
export function transfers(from: number, count: number, amount = 1n): NextBatch {
  const rows = Array.from({ length: count }, (_, i) => packed(from + i, 1, 2, amount));
  return { count, payload: encodeRows(encodePackedRows(rows)) };
}

/** A batch that enables the newest rules, under which extras are stored with their rows. */
export function newestRules(): NextBatch {
  return { kind: BatchKind.Version, count: 0, payload: encodeRulesVersion(RULES_VERSIONS.length) };
}

/** Like `transfers`, but with text ids and metadata. */
export function texts(from: number, count: number): NextBatch {
  return commands(
    Array.from({ length: count }, (_, i) => {
      const metadata = Buffer.alloc((from + i) % 40, `${from + i}`);
      return transfer({ id: `order ${from + i}`, from: 'bank', to: 'shop', amount: 1n, metadata });
    }),
  );
}

/** Applies the batches one by one, and waits after each until all possible writes are done. */
export async function applyAndSettle(kit: StorageKit, ...batches: readonly NextBatch[]): Promise<void> {
  for (const batch of batches) {
    kit.append(batch);
    await kit.commit();
    await kit.storage.ids.idle();
  }
}

/** Copies the runs that one node's newest snapshot refers to onto another node, in chunks of `pieceBytes`. */
export async function copyRuns(from: StorageKit, to: StorageKit, pieceBytes: number): Promise<void> {
  const { receiver } = to.storage.ids;
  for (const run of from.storage.snapshots.newest?.meta.attachments ?? []) {
    for (let at = await receiver.beginReceive(run); at < run.bytes;) {
      at = await receiver.write(at, await from.storage.ids.receiver.read(run.name, at, pieceBytes));
    }
    await receiver.finishReceive(run.name);
  }
}
