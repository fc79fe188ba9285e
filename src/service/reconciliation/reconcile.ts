/**
 * Reconciles an account with a bank statement. The node does the reads and writes, and a child process (a job) parses
 * the file and does the matching.
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type Consistency } from '../../group/node-port';
import { PatternList } from '../../ledger/accounting/name-pattern';
import { normaliseName } from '../../ledger/commands/identifiers';
import { type PastBalanceQuery, type PastTransfer } from '../../ledger/history';
import { type LedgerReader } from '../../ledger/reader';
import { type Ledger } from '../../partitions/ledger';
import { parseMinorUnits } from '../../projection/history/number-parsing';
import { labelledSide } from '../../readers/statement/money-in';
import { type Access } from '../../security/access';
import { accountObject } from '../../security/permissions/objects';
import { type Backend } from '../backend';
import { errorForResult, invalid, refusalInfo } from '../errors';
import { readHistory } from '../history/history-reads';
import { withRetries, transferPages } from '../jobs/history-pages';
import { type Job, type JobContext, withJob } from '../jobs/job';
import { readableAccount } from '../ledger/readable';
import { readAt, type ReadPosition } from '../ledger/reads';
import { requireMoneyFlows } from '../ledger/require-rules';
import { type TransferWrites } from '../ledger/transfer-writes';
import { applyWrites } from './apply-writes';
import { likelySides, type SideFacts } from './likely-sides';
import { partsOf } from './list-parts';
import { DISTANT_LABEL, reconciledLabel } from '../../security/permissions/reconciled-label';
import { type Reconciler, type StatementRange } from './reconciler';
import {
  type Balances,
  type ListPart,
  type MoneyIn,
  type ReadingOptions,
  type ReconciledAccount,
  type Summary,
} from './reconciliation-types';

export const DEFAULT_DAYS = 3;
export const MAX_DAYS = 366;
const LINEARIZABLE: Consistency = { level: 'LINEARIZABLE' };
/** Later than every effective time that the ledger accepts. */
const END_OF_TIME = Number.MAX_SAFE_INTEGER;

export interface ReconcileRequest {
  readonly account: string;
  readonly file: Buffer;
  readonly reading: ReadingOptions;
  readonly days: number;
  readonly moneyIn: MoneyIn | undefined;
  readonly apply: boolean;
  /**
   * If a statement line has no candidate transfer, the line is booked against this account. If this is empty, no lines
   * are booked.
   */
  readonly book: string;
}

interface Services {
  readonly node: Backend;
  readonly transfers: TransferWrites;
}

interface AccountToReconcile extends ReconciledAccount, SideFacts {
  readonly handle: number;
}

/** One part of a streamed result. The summary comes first, followed by the lists. */
export type ReconciliationPart = { readonly summary: Summary; readonly position: ReadPosition } | ListPart;

/**
 * Yields the result in parts. All writes finish before the first part is yielded, and any refusal is thrown before
 * then.
 */
export async function* reconcile(
  { node, transfers }: Services,
  request: ReconcileRequest,
  context: JobContext,
): AsyncGenerator<ReconciliationPart> {
  const { ledger } = node;
  const { file, reading, days, book } = request;
  const { value: account } = await readAt(ledger, LINEARIZABLE, context.budget, (reader) =>
    accountToReconcile(reader, context.access, request),
  );
  checkRequest(request, account);
  if (request.apply) requireMoneyFlows(ledger);
  yield* withJob(node, 'reconciliation', context, async function* (job): AsyncGenerator<ReconciliationPart> {
    const path = join(job.folder, 'upload');
    await writeFile(path, file);
    const range = await job.call('read', { path, account, reading, days });
    const jobContext = { ...context, signal: job.signal };
    const compare = (sides: readonly MoneyIn[]): Promise<{ moneyIn: MoneyIn; balances: Balances }> =>
      compareWithLedger(ledger, job, { ...account, ...range, sides, days }, jobContext);
    const { moneyIn, balances } = await compare(await likelySides(ledger, account, range.showsDebt, jobContext));
    const { refused = [], ...counts } = request.apply
      ? await applyWrites({ ledger, transfers }, job, { account, moneyIn, book }, jobContext)
      : { labelled: 0, booked: 0 };
    const summary = {
      account: account.name,
      ledger: account.ledger,
      money_in: moneyIn,
      balances: counts.booked > 0 ? (await compare([moneyIn])).balances : balances,
      applied: request.apply ? counts : null,
    };
    const { token, offset } = ledger.position();
    yield { summary, position: { token, offset } };
    for (let part; (part = await job.call('nextPart', undefined));) yield part;
    for (const rows of partsOf(refused)) yield { list: 'refused', rows };
  });
}

function accountToReconcile(reader: LedgerReader, access: Access, request: ReconcileRequest): AccountToReconcile {
  const { account } = readableAccount(reader, access, request.account, 'account');
  const { name, handle, ledger } = account;
  access.require(`reconcile ${name}`, () => {
    if (!access.mayRead(account)) throw access.refusal('read', accountObject('read', ledger.code, name));
    const mayWrite = access.grants.allowsAccount('debit', account) || access.grants.allowsAccount('credit', account);
    if (request.apply && !mayWrite) throw access.refusal('transfer', accountObject('debit', ledger.code, name));
  });
  const side = request.moneyIn ?? labelledSide(account.labels);
  const entries = reader.books(ledger.code).chart?.entries ?? [];
  const type = entries[new PatternList(entries.map(({ pattern }) => pattern)).indexOf(name)]?.type;
  return { name, handle, ledger: ledger.code, scale: ledger.scale, side, type };
}

function checkRequest({ file, reading, days, apply, book }: ReconcileRequest, account: AccountToReconcile): void {
  if (file.length === 0) throw invalid('file', 'STATEMENT_UNREADABLE', 'The file is empty.');
  if (days > MAX_DAYS) throw invalid('days', 'FILTER_INVALID', `days is at most ${MAX_DAYS}.`);
  if (!['', 'csv', 'ndjson'].includes(reading.format))
    throw invalid('format', 'FILTER_INVALID', 'format must be csv or ndjson.');
  if (book === '') return;
  if (!apply) throw invalid('book', 'FILTER_INVALID', 'book writes transfers, so it needs apply.');
  const counterAccount = normaliseName(book);
  if (counterAccount === undefined) throw errorForResult(refusalInfo('account_name_invalid'), 'book');
  if (counterAccount === account.name) throw errorForResult(refusalInfo('accounts_must_be_different'), 'book');
}

async function compareWithLedger(
  ledger: Ledger,
  job: Job<Reconciler>,
  {
    name,
    handle,
    scale,
    fromTime,
    toTime,
    end = END_OF_TIME,
    sides,
    days,
  }: AccountToReconcile & StatementRange & { days: number; sides: readonly MoneyIn[] },
  context: JobContext,
): Promise<{ moneyIn: MoneyIn; balances: Balances }> {
  for await (const page of transferPages(ledger, { account: name, fromTime, toTime }, LINEARIZABLE, context)) {
    await job.call('addTransfers', page);
  }
  const distantFilter = { account: name, labels: [DISTANT_LABEL], fromTime: undefined, toTime: undefined };
  const isUnreadDistantMatch = ({ effectiveTime, timestamp, labels = {} }: PastTransfer): boolean => {
    const time = effectiveTime || timestamp;
    const wasRead = time >= (fromTime ?? -Infinity) && time < (toTime ?? Infinity);
    return !wasRead && Object.hasOwn(labels, reconciledLabel(name));
  };
  for await (const page of transferPages(ledger, distantFilter, LINEARIZABLE, context)) {
    await job.call('addTransfers', page.filter(isUnreadDistantMatch));
  }
  const query: PastBalanceQuery = { kind: 'balance', account: handle, at: { time: end - 1, by: 'effective' } };
  const { answer } = await withRetries(context, () => readHistory(ledger, LINEARIZABLE, context, () => query));
  return job.call('compare', { days, sides, balance: parseMinorUnits(answer.balance?.posted ?? '0', scale) });
}
