import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runCase } from './damage-case';
import { makeTemplate, type Template } from './template';
import { testSize } from '../support/test-size';

/** Each seed takes a few seconds, mostly spent waiting. Use `./scripts/damage --cases 500` for nightly runs. */
const SEEDS = [1, 2, 3].slice(0, testSize(2, 3));
const MINUTES = 60_000;

describe('one of three nodes, corrupted in one place while stopped', () => {
  let folder: string;
  const templates: Template[] = [];
  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'ledger-damage-'));
    // The hardest case of ./scripts/damage: the latest writes are on only two nodes, and one of those is corrupted.
    templates.push(await makeTemplate(join(folder, 'template'), { stopped: true, lagging: true, trimmed: false }));
  }, 5 * MINUTES);
  afterAll(() => rmSync(folder, { recursive: true, force: true, maxRetries: 3 }));

  test.each(SEEDS)(
    'recovers or reports the file and byte, and loses nothing acknowledged: seed %i',
    async (seed) => {
      const { outcome } = await runCase(templates, seed, folder, `npm test -- test/damage -t 'seed ${seed}'`);
      expect(['whole', 'new node', 'ended, then whole', 'refused']).toContain(outcome);
    },
    5 * MINUTES,
  );
});
