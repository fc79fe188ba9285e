import { join } from 'node:path';
import { Policy } from '../../src/security/permissions/policy';
import { describeWith, succeed } from '../deploy/program';
import { fences, read, ROOT } from '../docs/documents';

test("the Go ledger's policy lets only root use the log", async () => {
  const policy = await Policy.read(read('examples/go-ledger/policy.csv'));
  const permissions = (name) => ['produce', 'consume'].filter((action) => policy.grantsOf(name).allows(action, '*'));
  expect(permissions('root')).toEqual(['produce', 'consume']);
  expect(permissions('nobody')).toEqual([]);
});

describeWith('go', 'the Go ledger', () => {
  describeWith('protoc', 'its client', () => {
    test('uses the log as its README says', () => {
      const [, output] = fences(read('examples/go-ledger/README.md'));
      const printed = succeed(join(ROOT, 'examples', 'go-ledger', 'run'));
      expect(printed.trim().replace(/^(time|token) +.*$/gm, (line) => `${line.slice(0, 8)}…`)).toBe(output.text);
    });
  });
});
