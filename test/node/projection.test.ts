import type { NodeConfig } from '../../src/node/config/node-config';
import { expectProjection } from '../../src/node/projection';
import { UnreadLog } from '../../src/raft/replica/unread-log';

const SERVER = { kind: 'postgres', url: 'postgres://u@127.0.0.1:5432/d' } as const;
const EMBEDDED = { kind: 'embedded' } as const;

describe('a projection with a size-limited log', () => {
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
