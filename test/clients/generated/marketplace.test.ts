/**
 * Generates clients from a node's OpenAPI document, and runs the marketplace with each. LEDGER_TEST_OPENAPI names a
 * folder with openapi-generator-cli.jar, and with the packages of requirements.txt in python/. `.ci/run` creates it.
 */
import { cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { missingProgram, testUnless } from '../../support/optional-tests';
import { runProgram } from '../../support/run-program';
import { cluster, EXPECTED_LINES, generate, missingGenerator, startShop, stopShop, TOOLS } from './shop';

afterEach(stopShop);

testUnless(missingGenerator ?? missingProgram('python3'), 'a generated Python client runs the month', async () => {
  const shop = await startShop(4);
  await generate('python');
  cpSync(join(__dirname, 'marketplace.py'), join(cluster.folder, 'marketplace.py'));
  const env = { ...process.env, ...shop, PYTHONPATH: join(TOOLS, 'python') };
  const output = await runProgram('python3', ['marketplace.py'], { cwd: cluster.folder, env });
  expect(output.trim().split('\n')).toEqual(EXPECTED_LINES);
});

testUnless(missingGenerator ?? missingProgram('go'), 'a generated Go client runs the month', async () => {
  const shop = await startShop(1);
  await generate('go', '-o', 'ledger', '-p', 'withGoMod=false');
  cpSync(join(__dirname, 'marketplace.go'), join(cluster.folder, 'marketplace.go'));
  writeFileSync(join(cluster.folder, 'go.mod'), 'module shop\n\ngo 1.27\n');
  const output = await runProgram('go', ['run', '-gcflags=shop/...=-N -l -dwarf=false', 'marketplace.go'], {
    cwd: cluster.folder,
    env: { ...process.env, ...shop },
  });
  expect(output.trim().split('\n')).toEqual(EXPECTED_LINES);
});
