import { join } from 'node:path';
import { succeed } from '../deploy/program';
import { fences, read, ROOT } from '../docs/documents';

test('the steps of the digital wallet print what the README says', () => {
  const [, output] = fences(read('examples/digital-wallet/README.md'));
  const printed = succeed(join(ROOT, 'examples', 'digital-wallet', 'run')).trim();
  // Normalize the output: any node may have been the killed leader, and records of earlier transfers may be
  // interleaved.
  const usual = (text: string): string =>
    text.replace(/(the leader is killed:\n)[^]*?(?=\n\n|$)/, '$1 …').replace(/record \d+:/g, 'record …:');
  expect(usual(printed)).toBe(usual(output?.text ?? ''));
});
