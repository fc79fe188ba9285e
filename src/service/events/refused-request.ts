/** What a refused transaction asked for. The state stores only the transfer that failed, so this comes from the log. */
import { formatMinor } from '../../ledger/commands/amounts';
import { type AccountRef, type ReferringCommand, type TransferCommand } from '../../ledger/commands/commands';
import { type SplitRequest, namedPayersOf, payeesOf, payersOf } from '../../ledger/splits/split';
import { type EventRequest } from '../../proto/generated/ledger-v1';
import { type Attempt, type Refusal, type EventContent, atScale } from './event-content';
import { type StoredRows, type StoredTransfer } from './stored-rows';

/** No longer amount is valid, and a caller must not be able to make the node calculate with it. */
const MAX_AMOUNT_LENGTH = 128;

/** @param time the time of the refusal, in microseconds */
export function transferAttempt(transfer: TransferCommand | ReferringCommand, time: number, rows: StoredRows): Attempt {
  const namesOf = (account: AccountRef | undefined): string[] => {
    const name = account && ('name' in account ? account.name : rows.accountAt(account, time)?.name);
    return name === undefined ? [] : [name];
  };
  const [from, to] = [namesOf(transfer.debit), namesOf(transfer.credit)];
  const ledger = rows.ledgerAt(transfer.ledger, from, time);
  const { amount } = transfer;
  const text = amount && ('text' in amount ? amount.text : ledger && formatMinor(amount.minor, ledger.scale));
  return { from, to, ledger: ledger?.code ?? '', amount: amountText(text, ledger?.scale) };
}

/**
 * Adds the accounts that the rules found for the post, void or reversal that failed. The coordinator writes them into the
 * record, but a partition that decides alone logs the request as it was sent.
 */
export function withFoundAccounts(
  failed: TransferCommand | ReferringCommand,
  { debitAccount, creditAccount }: StoredTransfer,
): TransferCommand | ReferringCommand {
  if (failed.kind === 'transfer') return failed;
  const refOf = (name: string): AccountRef | undefined => (name === '' ? undefined : { name });
  return { ...failed, debit: failed.debit ?? refOf(debitAccount), credit: failed.credit ?? refOf(creditAccount) };
}

/** Returns one attempt for each ledger, because the refund of an exchange has several. */
export function splitAttempts({ order, amount, ledger }: SplitRequest, time: number, rows: StoredRows): Attempt[] {
  const [payers, payees] = [namedPayersOf(order), payeesOf(order)];
  if (order.action === 'send') {
    const { code = '', scale } = rows.ledgerAt(ledger, payers, time) ?? {};
    const grants = payersOf(order).slice(payers.length);
    return [{ from: payers, to: payees, grants, ledger: code, amount: amountText(amount, scale) }];
  }
  const ledgers = payers.map((payer) => rows.ledgerAt('', [payer], time));
  const scales = new Map(ledgers.map((one) => [one?.code, one?.scale]));
  return Array.from(scales, ([code, scale]) => ({
    from: payers.filter((_, i) => ledgers[i]?.code === code),
    to: payees.filter((_, i) => ledgers[i]?.code === code),
    ledger: code ?? '',
    amount: scales.size === 1 ? amountText(amount, scale) : '',
  }));
}

function amountText(decimal: string | undefined, scale = 0): string {
  return decimal === undefined || decimal.length > MAX_AMOUNT_LENGTH ? '' : atScale(decimal, scale);
}

export function withRefusal(content: EventContent | undefined, refusal: Refusal): EventContent | undefined {
  if (!content?.transaction) return content;
  return { ...content, refusal, transaction: { ...content.transaction, requested: requestOf(refusal.attempts) } };
}

export function requestOf(attempts: readonly Attempt[]): EventRequest {
  const ledgers = new Set(attempts.map(({ ledger }) => ledger));
  const hasTotal = ledgers.size === 1 && attempts.every(({ amount }) => amount !== '');
  return {
    amount: hasTotal ? netAmount(attempts) : '',
    ledger: ledgers.size === 1 ? attempts[0]!.ledger : '',
    debit_accounts: [...new Set(attempts.flatMap(({ from }) => from))],
    credit_accounts: [...new Set(attempts.flatMap(({ to }) => to))],
  };
}

/** Adds up what the net payers would have paid, so that money which an account only passes on counts once. */
function netAmount(attempts: readonly Attempt[]): string {
  if (attempts.length === 1) return attempts[0]!.amount;
  const scale = attempts.reduce((most, { amount }) => Math.max(most, amount.split('.')[1]?.length ?? 0), 0);
  const paid = new Map<string | undefined, bigint>();
  for (const { from, to, amount } of attempts) {
    if (from.length === 0 || to.length === 0) return '';
    const minor = BigInt(atScale(amount, scale).replace('.', ''));
    paid.set(from[0], (paid.get(from[0]) ?? 0n) + minor);
    paid.set(to[0], (paid.get(to[0]) ?? 0n) - minor);
  }
  return formatMinor(
    [...paid.values()].reduce((total, net) => (net > 0n ? total + net : total), 0n),
    scale,
  );
}
