/** Runs the product's audit on a ledger in this process, on real or virtual time. */
import { Audit, type AuditRun } from '../../src/audit/audit';
import { describe, type Difference } from '../../src/audit/difference';
import { lossesSeenBy } from '../../src/audit/lost-entries';
import { pause, systemTimeouts } from '../../src/platform/timers';
import { type Ledger } from '../../src/partitions/ledger';

export interface AuditResult {
  readonly differences: readonly Difference[];
  readonly unchecked: readonly string[];
}

export async function auditLedger(ledger: Ledger, options: Partial<AuditRun> = {}): Promise<AuditResult> {
  const { time = systemTimeouts } = options;
  const [losses, unchecked]: [Difference[], string[]] = [[], []];
  const check = async (witness: number, catchesUp: boolean) =>
    void losses.push(...(await lossesSeenBy(ledger, witness, catchesUp)));
  const audit = new Audit({ losses, check });
  const run: AuditRun = {
    ledger,
    time,
    isFull: true,
    leaderTime: () => undefined,
    projection: () => undefined,
    pause: (ms = 0) => pause(time, ms),
    onProgress: () => undefined,
    onStep: () => undefined,
    onUnchecked: (step, { reason }) => unchecked.push(`${step}: ${reason}`),
    ...options,
  };
  await audit.checkProgress(run, await audit.checkBooks(run));
  await audit.checkProjection(run);
  return { differences: audit.differences, unchecked };
}

/** Rejects unless a full audit passes. Rules version 3 is too old for one of its steps. */
export async function expectAuditPasses(ledger: Ledger, options: Partial<AuditRun> = {}): Promise<void> {
  const { differences, unchecked } = await auditLedger(ledger, options);
  const problems = [...differences.map(describe), ...unchecked.filter((step) => !step.endsWith('RULES_TOO_OLD'))];
  if (problems.length > 0) throw new Error(`The audit fails: ${problems.join(' ')}`);
}
