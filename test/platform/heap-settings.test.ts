import { spawnSync } from 'node:child_process';
import { join } from 'node:path';

const SETTINGS = join(__dirname, '..', '..', 'dist', 'platform', 'tuning', 'heap-settings.js');

/** Keeps many objects from one place alive, and then asks V8 where it allocates the next one. */
function allocateAfter(setup: string): { stdout: string; stderr: string } {
  const program = `
    ${setup};
    const outcome = (offset) => ({ offset });
    const batch = [];
    for (let i = 0; i < 500_000; i++) batch.push(outcome(i));
    %PrepareFunctionForOptimization(outcome);
    %OptimizeFunctionOnNextCall(outcome);
    console.log(%InYoungGeneration(outcome(0)) ? 'young' : 'old');`;
  const flags = ['--allow-natives-syntax', '--predictable', '--max-semi-space-size=1'];
  return spawnSync(process.execPath, [...flags, '-e', program], { encoding: 'utf8' });
}

test('objects are allocated in the young generation, even if earlier ones have lived long', () => {
  const setup = `require(${JSON.stringify(SETTINGS)}).disablePretenuring()`;
  expect(allocateAfter(setup)).toMatchObject({ stdout: 'young\n', stderr: '' });
});
