/** The files of one node that the table of repairs leaves out: its newest segment, its votes and its database. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { SLOT_BYTES } from '../../src/raft/stable/vote-slot';
import { type Fault, FAULTS } from './file-faults';
import { IN_FIRST_ENTRY, type RepairFixture } from './repair-table';

function testFault(fixture: RepairFixture, fault: Fault): void {
  test('in the newest segment of a stopped node loses nothing', async () => {
    fixture.faults.inject(
      fault,
      fixture.files(1, 0, 'log', '.outcomes').at(-1)!.replace('.outcomes', ''),
      IN_FIRST_ENTRY,
    );
    await fixture.expectWholeLedger(await fixture.start());
    await fixture.expectCleanDirectories([1]);
  });

  // A deletion takes both votes.
  test.each(fault === 'deletion' ? ['older'] : ['older', 'newer'])(
    'in the %s vote of a stopped node keeps its log',
    async (which) => {
      const path = join(fixture.cluster.dataDir(1), 'groups', '0', 'vote');
      // The slots alternate, so their order depends on the elections that have taken place.
      const sequenceAt = (start: number) => Number(readFileSync(path).readBigUInt64LE(start + 16));
      const [older, newer] = [0, SLOT_BYTES].sort((a, b) => sequenceAt(a) - sequenceAt(b));
      const start = which === 'older' ? older! : newer!;
      fixture.faults.inject(fault, path, start + 35);
      await fixture.expectWholeLedger(await fixture.start());
      // The loss of only the newer vote looks like a torn write, which the database completes.
      const losesOlder = which === 'older' || (fault === 'truncation' && start === 0);
      const isNewMember = fixture.cluster.members[1]!.events.all.some(({ message }) => message.includes('as a new'));
      expect(isNewMember).toBe(losesOlder);
    },
  );

  test('in the database of a running node is reported, and repaired by a restart', async () => {
    const client = await fixture.start();
    const folder = join(fixture.cluster.dataDir(1), 'stable');
    const path = join(
      folder,
      readdirSync(folder).find((name) => name.startsWith('MANIFEST'))!,
    );
    fixture.faults.inject(fault, path, statSync(path).size >> 2);
    fixture.isScrubbing = true;
    await fixture.eventually(async () =>
      expect(await fixture.damageReports(client)).toMatchObject([
        { node: 'node-2', message: expect.stringContaining('stable/') },
      ]),
    );
    await fixture.cluster.stop(1);
    expect(await fixture.cluster.start(1)).toBeUndefined();
    await fixture.expectWholeLedger(client);
    await fixture.expectCleanDirectories([1]);
  });
}

export function describeNewestFiles(fixture: RepairFixture): void {
  describe.each(FAULTS)('%s', (fault) => testFault(fixture, fault));
}
