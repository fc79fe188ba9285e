/** `ledger reconcile`: sends the statement to a node, and prints the result. */
import { BUILT_IN_PROFILES } from '../../books/import-files/profiles/import-profile';
import { type ReconcileOptions, type Reconciliation } from '../../client';
import { definedFields } from '../../platform/values';
import { MAX_STATEMENT_BYTES } from '../../proto/field-limits';
import { profileFromOptions, withEnvironmentZone } from './import/given-profile';
import { type ImportOptions } from './import/import-options';
import { type Output } from './output';
import { readBytes } from './read-document';
import { describeMatches, earlierNote } from './reconcile-notes';
import { type Session } from './session';
import { CommandRefusedError, UsageError } from './terminal';

export type ReconcileFlags = ImportOptions & Omit<ReconcileOptions, 'profile'> & { readonly account: string };

export async function runReconcile(session: Session, file: string, flags: ReconcileFlags): Promise<void> {
  const { account, days, moneyIn, apply, book, format, sheet, deriveIds, confirm, match, unmatch, bookLines } = flags;
  if (book !== undefined && !apply && !bookLines)
    throw new UsageError('reconcile: --book writes transfers, so it needs --apply');
  const { baseProfile, flags: fileOptions } = withEnvironmentZone(profileFromOptions(flags), session.terminal);
  const { terminal } = session;
  const statement = await readBytes(terminal, 'reconcile', file, MAX_STATEMENT_BYTES);
  // A node of another version knows the fields of its own built-in profiles.
  const profile =
    flags.profile === undefined || BUILT_IN_PROFILES.has(flags.profile) ? flags.profile : { ...baseProfile };
  const options = {
    ...definedFields({ days, moneyIn, format, sheet, deriveIds, profile, fileOptions: { ...fileOptions } }),
    signal: terminal.signal,
  };
  const writes = definedFields({ apply, book, confirm, match, unmatch, bookLines });
  // Programs read JSON and CSV, in which `earlier` means that the match is stored.
  const isForPerson = !session.output.json && session.output.format !== 'csv';
  const comparesFirst = isForPerson && [book, confirm, match, unmatch].some((option) => option !== undefined);
  const [before, result] = await session.whileWaiting(
    'reconciling',
    async ({ accounting }) =>
      [
        comparesFirst ? await accounting.reconcile(account, statement, options) : undefined,
        await accounting.reconcile(account, statement, { ...options, ...writes }),
      ] as const,
  );
  print(session.output, result, describeMatches(result, before));
  const { 0: first, length } = result.refused;
  if (first)
    throw new CommandRefusedError(
      first.result,
      `${length} lines were not applied; line ${first.line}: ${first.message}`,
    );
}

function print(output: Output, result: Reconciliation, matchedBy: readonly string[]): void {
  if (output.json) return output.document(result);
  const { account, moneyIn, matched, onlyAtBank, onlyInLedger, balances, applied } = result;
  const section = (title: string, rows: readonly object[]): void => {
    output.line(`${title}: ${rows.length}`);
    const cells = rows.map((row) => Object.values(row).map((cell: string | number | null) => cell ?? undefined));
    if (rows[0]) output.list({}, Object.keys(rows[0]), cells);
    output.line('');
  };
  section(
    'matched',
    matched.map(({ key, ...row }, i) => ({ ...row, line: key, by: matchedBy[i] })),
  );
  section(
    'only at the bank',
    onlyAtBank.map(({ key, ...row }) => ({ ...row, line: key, candidates: row.candidates?.join(', ') || null })),
  );
  section('only in the ledger', onlyInLedger);
  output.record({}, [
    ['closing balance at the bank', balances.bank ?? 'not in the file'],
    ['closing balance in the ledger', balances.ledger],
    ['difference', balances.difference ?? undefined],
    ['  lines only at the bank', balances.onlyAtBank],
    ['  less transfers only in the ledger', balances.onlyInLedger],
    ['  matched transfers dated after the statement', balances.datedLater],
    ['  from before the statement', balances.unexplained ?? undefined],
  ]);
  if (output.format !== 'csv') printReport(output, result);
  output.note(`money that came in is a ${moneyIn} of ${JSON.stringify(account)}; --money-in changes that`);
  const earlier = earlierNote(result);
  if (earlier !== undefined) output.note(earlier);
  const inDoubt = onlyAtBank.filter(({ doubt }) => doubt !== null).length;
  if (inDoubt > 0)
    output.note(
      `lines to review, which --book leaves out because the ledger may have them: ${inDoubt}; decide with --match or --book-lines`,
    );
  if (applied) output.line(`labelled ${applied.labelled} transfers, and booked ${applied.booked} lines`);
}

function printReport(output: Output, { account, ledger, balances, report }: Reconciliation): void {
  if (!report) return;
  const period = report.firstDay === null ? '' : `, ${report.firstDay} to ${report.lastDay}`;
  output.line('');
  output.list(
    {},
    [`reconciliation of ${account}${period}`, ledger],
    [
      ["bank's balance", balances.bank ?? undefined],
      ['  deposits in transit', report.depositsInTransit],
      ['  payments in transit', report.paymentsInTransit],
      ["bank's adjusted balance", report.adjustedBank ?? undefined],
      ["ledger's balance", balances.ledger],
      ['  lines not yet booked', balances.onlyAtBank],
      ['  lines booked at a later date', balances.datedLater],
      ["ledger's adjusted balance", report.adjustedLedger],
      ['unexplained', balances.unexplained ?? undefined],
    ],
  );
}
