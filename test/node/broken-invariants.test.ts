import { InvariantViolation } from '../../src/ledger/invariant';
import { BrokenInvariants } from '../../src/node/health/broken-invariants';

test('a failed assertion stays in health without its text, and other errors do not appear', () => {
  const [broken, logged] = [new BrokenInvariants(), new Array<string>()];
  const note = (_: unknown, message: string) => void logged.push(message);
  const events = broken.watch({ debug: note, info: note, warn: note, error: note });
  events.error({ err: new Error('The connection was lost.') }, 'a call failed');
  expect([...broken.findings()]).toEqual([]);
  events.error({ err: new InvariantViolation('The account "secret" is locked twice.') }, 'the coordinator failed');
  events.warn({ err: new InvariantViolation('Another one.') }, 'a later failure');
  const findings = [...broken.findings()];
  expect(findings).toMatchObject([
    { cause: 'assertion_failed', message: expect.stringContaining('coordinator failed') },
  ]);
  expect(JSON.stringify(findings)).not.toContain('secret');
  expect(logged).toHaveLength(3);
});
