import { firstForeignOutcome } from '../../src/group/storage/foreign-outcomes';
import { OUTCOME_ROW_BYTES } from '../../src/ledger/records/outcome-row';
import { RULES_VERSIONS } from '../../src/ledger/rules-versions';
import { BatchKind, NO_HASH, sealBatch } from '../../src/log/batch';
import { readRecording, RELEASES } from '../ledger/recordings/recording';

const released = RULES_VERSIONS.filter(({ version }) => version in RELEASES);

test.each(released)(
  'the outcomes of rules version $version belong to their batches, and to no others',
  ({ version }) => {
    const counts = { batches: 0, acceptedAtAnotherTime: 0 };
    for (const { logs, results } of readRecording(version).histories) {
      for (const [group, log] of logs.entries()) {
        let baseOffset = 0;
        for (const [at, { kind, time, payload }] of log.entries()) {
          if (kind !== 'records') continue;
          const rows = Buffer.from(results[group]![at]!.outcomes, 'hex');
          const count = rows.length / OUTCOME_ROW_BYTES;
          const fields = { kind: BatchKind.Records, index: at + 1, term: 1, commitIndex: 0, previousHash: NO_HASH };
          const foreignAt = (batchTime: number) =>
            firstForeignOutcome(rows, baseOffset, [
              sealBatch({ ...fields, group, baseOffset, count, time: batchTime }, [Buffer.from(payload, 'hex')]),
            ]);
          if (foreignAt(time) >= 0) throw new Error(`Entry ${at} of partition ${group} is taken for foreign.`);
          counts.batches += Number(logs.length === 1);
          counts.acceptedAtAnotherTime += Number(logs.length === 1 && foreignAt(time + 1) < 0);
          baseOffset += count;
        }
      }
    }
    // Some batches have only retries or expiries.
    expect(counts.acceptedAtAnotherTime).toBeLessThan(counts.batches / 3);
  },
);
