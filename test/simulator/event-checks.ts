import type { LedgerReader } from '../../src/ledger/reader';
import { decodeRulesVersion } from '../../src/ledger/rules-versions';
import { BatchKind, payloadOf, readHeader } from '../../src/log/batch';
import type { LedgerEvent } from '../../src/proto/event-types';
import { rebuiltBalances } from '../events/event-ledger';
import type { LogEntry } from '../ledger/recordings/recording';
import { CURRENT_BUILD, eventsOf } from '../ledger/recordings/replay';
import { decidedAt } from './sim-rules';
import { violated } from './violation';

const ALL = 1_000_000;

function entriesOf(batches: readonly Buffer[]): LogEntry[] {
  let rules = 1;
  return batches.flatMap((batch): LogEntry[] => {
    const [{ kind, time }, payload] = [readHeader(batch), payloadOf(batch)];
    if (kind === BatchKind.Version) rules = Math.max(rules, decodeRulesVersion(payload));
    if (kind !== BatchKind.Records && kind !== BatchKind.System) return [];
    const entry = { rules, time: decidedAt(time, rules), payload: payload.toString('hex') };
    return [{ ...entry, kind: kind === BatchKind.Records ? 'records' : 'system' }];
  });
}

/** Checks that the events of the committed logs open every account once, and add up to its balance. */
export async function expectCompleteEvents(logs: readonly (readonly Buffer[])[], ledger: LedgerReader): Promise<void> {
  const events = Object.values(await eventsOf(CURRENT_BUILD, { logs: logs.map(entriesOf) })) as LedgerEvent[];
  const opened = events.flatMap(({ type, data }) => (type === 'account.opened' ? data.name : []));
  const accounts = ledger.accountsFrom(1, ALL).filter(({ name }) => !name.startsWith('in-transit:'));
  const rebuilt = rebuiltBalances(events, opened);
  for (const { name, handle } of accounts) {
    const { posted, debitsPending, creditsPending } = ledger.balance(handle)!;
    const stored = `${posted}/${debitsPending}/${creditsPending}`;
    const told = rebuilt.filter((_, i) => opened[i] === name).join(' and ');
    if (told !== stored) violated('events', `${name} has ${stored}, but its events give ${told || 'no account'}`);
  }
}
