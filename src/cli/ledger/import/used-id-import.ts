/**
 * Imports the output of `ledger used-ids`. Each id is used up by a request that cannot move money. A refusal stays a
 * refusal, so that no lookup in the copy reports a declined payment as `ok`.
 */
import { randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type InputText, openText } from '../../../books/import-files/import-input';
import { isUsedIdList, readUsedIds, type UsedId } from '../../../books/import-files/sources/used-ids';
import { type LedgerClient, LedgerError } from '../../../client';
import { type Session } from '../session';
import { CommandRefusedError, UsageError } from '../terminal';
import { type ImportOptions } from './import-options';

const CONCURRENT_WRITES = 200;
/** The time zone can come from the environment, and other imports from stdin need `--refused`. */
const APPLICABLE_OPTIONS = ['json', 'yes', 'timeZone', 'refused', 'encoding'];
/** After these results, no request with the id can pay. */
const USED_UP_PATTERN = /^(?:ok|debit_account_not_found|exists_with_different_\w+|id_expired|id_must_carry_time)$/;

export async function importUsedIds(session: Session, input: InputText, options: ImportOptions): Promise<void> {
  const [other] = Object.entries(options).filter(([name, value]) => value && !APPLICABLE_OPTIONS.includes(name));
  if (other) {
    const flag = other[0].replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
    throw new UsageError(
      `import: --${flag} does not apply to used ids; their import moves no money and is safe to repeat`,
    );
  }
  const rows = await countUsedIds(input);
  const repeats = await session.connected((client) => useUpAll(session, client, input));
  if (options.json || session.output.json) return session.output.document({ rows, repeats, done: true });
  session.output.line(`${rows} ids are used up`);
  if (repeats > 0) session.output.note(`${repeats} of them had already been used`);
}

/** Returns the list in the folder of an export. A failed `ledger used-ids` can leave an empty file, which is no list. */
export async function usedIdsBeside(file: string): Promise<InputText | undefined> {
  const path = join(dirname(file), 'used-ids.csv');
  const input = existsSync(path) ? await openText(path, undefined, false) : undefined;
  return input && isUsedIdList(input) ? input : undefined;
}

/** Throws a UsageError if a row is invalid. */
export async function countUsedIds(input: InputText): Promise<number> {
  let rows = 0;
  for await (const piece of readUsedIds(input)) rows += piece.length;
  return rows;
}

/** Returns the number of ids that were not free. */
export async function useUpAll(
  { progress, terminal }: Session,
  client: LedgerClient<'return'>,
  input: InputText,
): Promise<number> {
  const user = new IdUser(client);
  let [done, repeats] = [0, 0];
  for await (const piece of readUsedIds(input)) {
    for (let i = 0; i < piece.length; i += CONCURRENT_WRITES) {
      if (terminal.signal.aborted)
        throw new CommandRefusedError('interrupted', `stopped after ${done} rows; import the file again`);
      const rows = piece.slice(i, i + CONCURRENT_WRITES);
      const useUp = (kind: UsedId['kind']): Promise<boolean[]> =>
        Promise.all(rows.filter((row) => row.kind === kind).map((row) => user.useUp(row)));
      // A transaction would stay free if the derived id of its transfer were used up before it.
      const wereFree = [...(await useUp('transaction')), ...(await useUp('transfer'))];
      repeats += wereFree.filter((wasFree) => !wasFree).length;
      progress.showText(`${(done += wereFree.length)} ids`);
    }
  }
  progress.clear();
  return repeats;
}

class IdUser {
  /** No account has this name, and a request without a ledger opens none. */
  private readonly missing = `used-id-${randomUUID()}`;
  private payer: Promise<string> | undefined;

  constructor(private readonly client: LedgerClient<'return'>) {}

  /** Returns whether the id was free. */
  async useUp(row: UsedId): Promise<boolean> {
    const { result, message, replayed } = await this.request(row).catch((error: unknown) => {
      throw withImportAdvice(error);
    });
    if (!USED_UP_PATTERN.test(result))
      throw new CommandRefusedError(result, `the id ${row.id} is still free, so import the file again: ${message}`);
    return !replayed && (result === 'ok' || result === 'debit_account_not_found');
  }

  private async request({ id, kind, result }: UsedId): Promise<{ result: string; message: string; replayed: boolean }> {
    const { client, missing } = this;
    const creditAccount = `${missing}:payee`;
    if (kind === 'transfer') return client.transfer({ id, debitAccount: missing, creditAccount, amount: '1' });
    const account = result === 'ok' ? await (this.payer ??= this.anyAccount()) : missing;
    // The original may be a reservation that held nothing, which only a pending send leaves open for its settlement.
    return client.send({
      id,
      amount: 'all',
      from: [{ account, max: '0' }],
      to: [{ account: creditAccount }],
      pending: true,
    });
  }

  /** Even a send of nothing needs a source that exists. */
  private async anyAccount(): Promise<string> {
    for await (const { account } of this.client.iterateAccounts())
      if (!account.name.startsWith('in-transit:')) return account.name;
    throw new UsageError('import: this ledger has no accounts; import them and the transfers before the used ids');
  }
}

/** The usual advice is to repeat a write with `--id`, which an import does not take. */
function withImportAdvice(error: unknown): unknown {
  if (!(error instanceof LedgerError) || !error.outcomeUnknown) return error;
  return new LedgerError(error.code, error.reason, 'A request got no answer. Import the file again.', { cause: error });
}
