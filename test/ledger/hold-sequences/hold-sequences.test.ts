/** Rules versions 4 to 7 are frozen, so posts, voids, expiries and upgrades must do what they do in release 0.5.0. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describeUnless } from '../../support/optional-tests';
import { extractRelease, missingCommit } from '../../support/released-build';
import { testSize } from '../../support/test-size';
import { RELEASES } from '../recordings/recording';
import { type Build, SequenceSearch } from './search';
import { SHAPES } from './steps';

const COMMIT = RELEASES[7]!;
const FILES = [
  'ledger/state',
  'ledger/tables/tables',
  'ledger/participant/row-copies',
  'partitions/coordinator/scratch-ledger',
];
const SEARCHES = Object.entries(SHAPES).flatMap(([title, shape]) =>
  (title === 'two payers' ? [4, 5, 6, 7] : [6, 7]).map((version) => ({
    title,
    shape,
    version,
    length: testSize(2, 3),
  })),
);

describeUnless(missingCommit(COMMIT), 'the sources and the release agree', () => {
  let folder: string;
  let released: Build;

  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), 'ledger-hold-sequences-'));
    extractRelease(COMMIT, folder);
    released = Object.assign({}, ...FILES.map((file) => jest.requireActual(join(folder, 'src', `${file}.ts`))));
  });
  afterAll(() => rmSync(folder, { recursive: true }));

  test.each(SEARCHES)('on $length steps with $title, from rules version $version', ({ shape, version, length }) => {
    const search = new SequenceSearch(released, shape, version);
    search.run(length);
    expect(search.results).toContain('ok');
    // Every request must be well formed, although older rules refuse the newer fields.
    expect(search.results.has('malformed_record')).toBe(version < 6);
  });
});
