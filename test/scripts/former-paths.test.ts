import { existsSync, readFileSync } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';
import { runInNewContext } from 'node:vm';

test.each(['ids/run-thread-main.js', 'service/jobs/job-main.js'])('an older node still finds dist/%s', (name) => {
  const path = resolve(__dirname, '../../dist', name);
  const loaded: string[] = [];
  runInNewContext(readFileSync(path, 'utf8'), { require: (file: string) => loaded.push(resolve(dirname(path), file)) });
  expect(loaded.map((file) => [basename(file), existsSync(file)])).toEqual([[basename(name), true]]);
});
