/**
 * The fixture has the logs of 250 races on four partitions under rules version 4: transfers, transactions with one and
 * several payers, changes of holds, computed sends and labels. Some races end in a result that no serial order gives,
 * and a replay must repeat that too. The outcomes and hashes are those of commit 7baa989. Never record them again.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { Rules } from '../../src/ledger/rules-versions';
import { type LedgerBatch, LedgerState } from '../../src/ledger/state';
import { showEntry } from './races/trace';

/** Bytes are hexadecimal. The hash is the beginning of the state's hash after the entry. */
type RecordedEntry = [time: number, kind: LedgerBatch['kind'], payload: string, outcomes: string, hash: string];

const RECORDINGS: { title: string; logs: RecordedEntry[][] }[] = JSON.parse(
  gunzipSync(readFileSync(join(__dirname, 'rules-4-races.json.gz'))).toString(),
);
/** Restoring this often catches requests in flight at many different steps. */
const ENTRIES_PER_SNAPSHOT = 40;

test.each(RECORDINGS)('logs of rules version 4 replay identically: $title', ({ logs }) => {
  const rules = new Rules();
  for (const [partition, log] of logs.entries()) {
    let state = new LedgerState();
    state.switchRules(4);
    for (const [index, [time, kind, bytes, outcomes, hash]] of log.entries()) {
      const [batch, payload] = [{ time, kind, baseOffset: state.nextOffset }, Buffer.from(bytes, 'hex')];
      const replayed = [rules.apply(state, batch, payload).toString('hex'), state.hash().slice(0, hash.length)];
      if (replayed[0] !== outcomes || replayed[1] !== hash) {
        const entry = `partition ${partition}${showEntry({ batch, payload, outcomes: Buffer.from(outcomes, 'hex') })}`;
        expect([entry, ...replayed]).toEqual([entry, outcomes, hash]);
      }
      if ((index + 1) % ENTRIES_PER_SNAPSHOT === 0) state = LedgerState.restore(state.snapshot());
    }
    state.assertInvariants();
  }
});
