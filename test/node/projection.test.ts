import type { NodeConfig } from '../../src/node/config/node-config';
import { retentionWarning, expectProjection } from '../../src/node/projection';
import { UnreadLog } from '../../src/raft/replica/unread-log';

const SERVER = { kind: 'postgres', url: 'postgres://u@127.0.0.1:5432/d' } as const;
const EMBEDDED = { kind: 'embedded' } as const;

describe('a projection with a size-limited log', () => {
  test.each([
    [EMBEDDED, 1 << 20, undefined],
    [EMBEDDED, undefined, 60_000],
  ])('is at risk if the database is rebuilt from that log: %p', (database, retentionBytes, retentionAge) => {
    expect(retentionWarning({ database, retentionBytes, retentionAge })).toContain('--database-url');
  });

  test.each([
    [EMBEDDED, undefined],
    [SERVER, 1 << 20],
    [{ kind: 'off' } as const, 1 << 20],
  ])('is safe otherwise: %p, %p', (database, retentionBytes) => {
    expect(retentionWarning({ database, retentionBytes, retentionAge: undefined })).toBeUndefined();
  });

  test.each([
    [EMBEDDED, true],
    [SERVER, true],
    [{ kind: 'off' } as const, false],
  ])('may need the whole log until it has reported its position: %p, %p', (database, needs) => {
    const unread = new UnreadLog();
    expectProjection({ database } as NodeConfig, { unread });
    expect(unread.has(1)).toBe(needs);
  });
});
