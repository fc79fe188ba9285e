import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { generateProtoTypes } from '../../scripts/generate/proto-types.cjs';

test('the generated types match the .proto files; if not, run `npm run generate`', () => {
  const files = generateProtoTypes();
  expect(files.size).toBe(9);
  for (const [path, text] of files) expect(readFileSync(join(__dirname, '..', '..', path), 'utf8')).toBe(text);
});
