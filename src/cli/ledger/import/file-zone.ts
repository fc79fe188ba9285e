/** Finds the time zone of a file that is imported without one: that of the ledgers into which its rows go. */
import { createHash } from 'node:crypto';
import { type FilePasses } from '../../../books/import-files/file-passes';
import { missingOption } from '../../../books/import-files/needs';
import { type ImportRow } from '../../../books/import-files/import-row';
import { type LedgerClient } from '../../../client';
import { NEW_WRITE, subjectOfAccount, subjectOfTransfer, type ZoneSubject } from '../../../client/ledger-zones';
import { type Session } from '../session';
import { type CheckedFile } from './checked-file';

/** The rows at each end of a file that show whether it was imported before the zone was set. */
const SAMPLED_ROWS = 500;
const MAX_REMEMBERED_SUBJECTS = 100_000;

/**
 * Reads the file again in the zone of its ledgers, unless that is UTC. Only the rows show which ledgers these are.
 * @param inUtc the file as it was read without a zone
 */
export async function inLedgerZone(
  session: Session,
  inUtc: CheckedFile,
  checkIn: (zone: string) => Promise<CheckedFile>,
): Promise<CheckedFile> {
  const zones = await session.connected((client) => zonesOfFile(client, inUtc.passes, session.timeoutMs));
  const zone = zones.find((name) => name !== 'UTC');
  if (zone === undefined) return inUtc;
  const zoned = await checkIn(zone);
  if (zones.length === 1) return zoned;
  if ((await digestOfTimes(zoned.passes)) === (await digestOfTimes(inUtc.passes))) return inUtc;
  const problem = `the file has dates without a zone, and its ledgers have the zones ${zones.join(' and ')}`;
  throw missingOption(problem, {
    '--time-zone ZONE': 'with the zone of the dates, or import one file for each ledger',
  });
}

async function zonesOfFile(
  { zones }: LedgerClient<'return'>,
  passes: FilePasses,
  timeoutMs: number,
): Promise<string[]> {
  const ask = async (subjects: readonly ZoneSubject[]): Promise<string[]> =>
    // The accounts of a row without an answer are opened by another row, or else the row is refused.
    [...new Set(await zones.ask(subjects, { timeoutMs }))].filter((zone) => zone !== '');
  if ((await ask([{}]))[0] === 'UTC') return [];
  const [current, asked] = [new Set<string>(), new Set<string>()];
  let sample: ZoneSubject[] = [];
  for await (const rows of passes.rows()) {
    const subjects = rows.flatMap(subjectsOf);
    sample = [...sample, ...subjects];
    sample.splice(SAMPLED_ROWS, sample.length - 2 * SAMPLED_ROWS);
    if (asked.size > MAX_REMEMBERED_SUBJECTS) asked.clear();
    const fresh = subjects.filter((subject) => !asked.has(keyOf(subject)) && asked.add(keyOf(subject)));
    for (const zone of await ask(fresh.map((subject) => ({ ...subject, id: NEW_WRITE, opens: '' })))) current.add(zone);
  }
  // A file whose rows were all booked in an earlier zone is a retry, and must give the same times again.
  const ofFirstAttempt = await ask(sample);
  return ofFirstAttempt.length === 1 && !current.has(ofFirstAttempt[0]!) && current.size === 1
    ? ofFirstAttempt
    : [...current];
}

function subjectsOf({ transfer, account }: ImportRow): ZoneSubject[] {
  if (transfer) return [subjectOfTransfer(transfer)];
  return account ? [subjectOfAccount(account)] : [];
}

function keyOf({ ledgers = [], accounts = [], refers_to: refersTo = '' }: ZoneSubject): string {
  return ledgers[0] ? `ledger ${ledgers[0]}` : accounts[0] ? `account ${accounts[0]}` : `transfer ${refersTo}`;
}

async function digestOfTimes(passes: FilePasses): Promise<string> {
  const digest = createHash('sha256');
  for await (const rows of passes.rows())
    for (const { transfer, account } of rows)
      digest.update(
        JSON.stringify([transfer?.effectiveTime, transfer?.importedTime, account?.importedTime, account?.grant]),
      );
  return digest.digest('hex');
}
