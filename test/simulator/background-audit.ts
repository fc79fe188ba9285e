import { Auditor } from '../../src/audit/auditor';
import { LossGuard } from '../../src/audit/loss-guard';
import type { NodeBackend } from '../../src/node/backend/node-backend';
import type { ProcessLife } from './process-life';
import { Violation } from './violation';

const INTERVAL_MS = 300;

/** Runs a node's audit much more often than the product does. Whatever it logs as an error is a false alarm or a bug. */
export function auditInBackground({ ledger, state }: NodeBackend, life: ProcessLife, fail: (error: Error) => void) {
  const ignore = (): void => undefined;
  const error = (fields: Record<string, unknown>, text: string): void => {
    if (life.isAlive) fail(new Violation('audit', `${life.name}: ${text}: ${String(fields['why'] ?? fields['err'])}`));
  };
  const common = { ledger, time: life.timers, events: { debug: ignore, info: ignore, warn: ignore, error } };
  const guard = new LossGuard({ ...common, hasLeader: (one) => state.leaderOf(one) !== '', electionMs: 1_000 });
  guard.start();
  new Auditor({
    isReady: () => true,
    ...common,
    guard,
    intervalMs: INTERVAL_MS,
    // Faults may really keep a hold or a request waiting for longer than the audit allows.
    leaderTime: () => undefined,
    projection: () => undefined,
    wallMicros: () => life.clock.wallMicros(),
  }).start();
}
