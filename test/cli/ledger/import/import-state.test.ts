import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ImportState } from '../../../../src/cli/ledger/import/import-state';

const folder = mkdtempSync(join(tmpdir(), 'import-state-'));
const state = new ImportState(join(folder, 'state'));
const PROGRESS = {
  clusterId: 'c',
  reading: '{}',
  place: { bytes: 9, line: 2, sha256: 'ab' },
  results: { ok: 1 },
  repeats: 0,
  refusedBytes: 0,
};

afterAll(() => rmSync(folder, { recursive: true }));

test('the progress that was written is read back', () => {
  state.write(PROGRESS);
  expect(state.read()).toEqual(PROGRESS);
});

test.each(['null', '{"format":1}', '[]', '{', JSON.stringify({ format: 1, ...PROGRESS, results: null })])(
  'a state file that contains %s is refused with advice',
  (text) => {
    writeFileSync(state.path, text);
    expect(() => state.read()).toThrow('is not a valid import state file; remove it to start over');
  },
);
