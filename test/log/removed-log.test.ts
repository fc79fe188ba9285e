import { type LogFailedError, LogRemovedError } from '../../src/log/log-errors';
import type { SegmentedLog } from '../../src/log/segmented-log';
import { BatchChain } from '../support/batch-chain';
import { FaultyFiles } from '../support/faulty-files';
import { DIRECTORY, openLog } from './crash-kit';

const SEGMENT = `${DIRECTORY}/00000000000000000001.log`;

interface Opened {
  readonly files: FaultyFiles;
  readonly log: SegmentedLog;
  readonly chain: BatchChain;
  readonly fatal: LogFailedError[];
}

async function open(): Promise<Opened> {
  const files = new FaultyFiles();
  const fatal: LogFailedError[] = [];
  const log = await openLog(files, { onFatal: (error) => fatal.push(error) });
  const chain = new BatchChain();
  log.append(chain.next());
  await log.sync();
  return { files, log, chain, fatal };
}

async function replace(files: FaultyFiles): Promise<void> {
  await files.unlink(SEGMENT);
  await (await files.open(SEGMENT, 'create')).close();
}

describe.each<[string, (files: FaultyFiles) => Promise<void>]>([
  ['deleted', (files) => files.unlink(SEGMENT)],
  ['replaced', replace],
])('a log whose file was %s', (_what, remove) => {
  test('acknowledges nothing more', async () => {
    const { files, log, chain, fatal } = await open();
    await remove(files);
    log.append(chain.next());
    await expect(log.sync()).rejects.toThrow(LogRemovedError);
    expect({ durable: log.durableIndex, fatal }).toEqual({ durable: 1, fatal: [expect.any(LogRemovedError)] });
  });

  test('reports it once, even without writes', async () => {
    const { files, log, chain, fatal } = await open();
    log.checkFileStillExists();
    expect(fatal).toEqual([]);
    await remove(files);
    log.checkFileStillExists();
    log.checkFileStillExists();
    expect(fatal).toEqual([expect.any(LogRemovedError)]);
    expect(() => log.append(chain.next())).toThrow(SEGMENT);
  });
});

test('the log does not mistake its own deletions for a loss', async () => {
  const { log, chain, fatal } = await open();
  for (const batch of chain.many(20, { payload: Buffer.alloc(1_000) })) log.append(batch);
  await log.sync();
  await log.truncateSuffix(15);
  await log.truncatePrefix(8);
  log.checkFileStillExists();
  await log.reset({ index: 50, term: 3, nextOffset: 70, hash: Buffer.alloc(32, 5), time: 9_000_000 });
  log.checkFileStillExists();
  expect(fatal).toEqual([]);
  await log.close();
});
