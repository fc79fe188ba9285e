/** Computes the legs of a split from a read of the ledger, with the same results as the state machine. */
import { withChartDefaults } from '../../../ledger/accounting/chart';
import { formatId } from '../../../ledger/commands/identifiers';
import { ResultCode } from '../../../ledger/commands/result-codes';
import { type LedgerReader, type LedgerView, type TransferView } from '../../../ledger/reader';
import { legsUnderRules5 } from '../../../ledger/splits/legacy/older-follow-up-legs';
import { divideSend, toMinorUnits } from '../../../ledger/splits/send-legs';
import {
  type FollowUp,
  type Leg,
  type Send,
  sendLegSelector,
  type SplitRequest,
  targetLegSelector,
} from '../../../ledger/splits/split';
import { NO_PARTS } from '../../../ledger/transfer-parts';
import { type Remainder } from '../../../ledger/splits/follow-up-parts';

const REFUSAL_BY_HOLD_STATUS = {
  pending: ResultCode.OK,
  posted: ResultCode.PENDING_TRANSFER_ALREADY_POSTED,
  voided: ResultCode.PENDING_TRANSFER_ALREADY_VOIDED,
  expired: ResultCode.PENDING_TRANSFER_EXPIRED,
} as const;

/** Returns the legs in order, or the result of a request that has none. That result is OK if nothing is to be moved. */
export function currentLegs(request: SplitRequest, reader: LedgerReader): readonly Leg[] | ResultCode {
  const { order, amount } = request;
  const legs = order.action === 'send' ? legsOfSend(request, order, reader) : legsOfFollowUp(order, amount, reader);
  return typeof legs !== 'number' && legs.length === 0 ? ResultCode.OK : legs;
}

function legsOfFollowUp(
  order: FollowUp,
  amount: string | undefined,
  reader: LedgerReader,
): readonly Leg[] | ResultCode {
  const targets = order.targets.map(({ id }) => reader.transferById(id, NO_PARTS));
  if (!targets.every((target) => target !== undefined))
    return order.action === 'reverse' ? ResultCode.REVERSED_TRANSFER_NOT_FOUND : ResultCode.PENDING_TRANSFER_NOT_FOUND;
  const remainders = targets.map((target) => remainderOf(order, target));
  return legsUnderRules5({ ...order, amount, isForcedPost: false }, remainders);
}

/** Returns the leg that a transfer was made from, or undefined if the order cannot have made that transfer. */
export function legOfStoredTransfer(order: Send | FollowUp, transfer: TransferView): Leg | undefined {
  const amount = toMinorUnits(precisionOf(transfer.ledger), transfer.amount);
  if (typeof amount === 'number') return undefined;
  if (order.action !== 'send') {
    const target = order.targets.findIndex(({ id }) => formatId(id) === transfer.refersTo);
    const voids = order.action === 'post' && transfer.kind === 'void';
    return target < 0 ? undefined : { selector: targetLegSelector(target, voids), amount };
  }
  const source = order.sources.findIndex(({ account }) => account === transfer.debitAccount);
  const destination = order.destinations.findIndex(({ account }) => account === transfer.creditAccount);
  return source < 0 || destination < 0 ? undefined : { selector: sendLegSelector(source, destination), amount };
}

function legsOfSend(request: SplitRequest, send: Send, reader: LedgerReader): readonly Leg[] | ResultCode {
  const accounts = send.sources.map(({ account }) => reader.account(account));
  const namedLedger = request.ledger === '' ? undefined : reader.ledger(request.ledger);
  const chart = namedLedger && reader.books(namedLedger.code).chart;
  for (const { account } of send.sources.filter((_, i) => accounts[i] === undefined)) {
    const entry = chart?.entryOf(account);
    if (entry === undefined && chart?.strict === true) return ResultCode.ACCOUNT_NOT_IN_CHART;
    if ((entry ?? namedLedger)?.autoOpen !== true) return ResultCode.DEBIT_ACCOUNT_NOT_FOUND;
  }
  const ledger = request.ledger === '' ? accounts[0]?.ledger : namedLedger;
  if (ledger === undefined || accounts.some((account) => account && account.ledger.number !== ledger.number))
    return ResultCode.ACCOUNTS_MUST_HAVE_THE_SAME_LEDGER;
  return divideSend(precisionOf(ledger), request.amount, send, ({ account: name }, i) => {
    const account = accounts[i];
    if (account) return reader.balance(account.handle)?.available;
    const minimum = withChartDefaults(ledger, chart, name).defaultMinBalance;
    return minimum === undefined ? undefined : -minimum;
  });
}

function remainderOf({ action }: FollowUp, target: TransferView): Remainder {
  const ledger = precisionOf(target.ledger);
  if (action === 'reverse') {
    const left = target.moved - (target.reversed ?? 0n);
    return { ledger, left, refusal: ResultCode.REVERSED_TRANSFER_AMOUNT_EXCEEDED };
  }
  const { hold } = target;
  if (hold === undefined) return { ledger, left: 0n, refusal: ResultCode.PENDING_TRANSFER_NOT_PENDING };
  return { ledger, left: hold.status === 'pending' ? hold.amount : 0n, refusal: REFUSAL_BY_HOLD_STATUS[hold.status] };
}

function precisionOf(ledger: LedgerView | undefined): Remainder['ledger'] {
  const { code = '', number = 0, scale = 0, rounding = 'reject' } = ledger ?? {};
  return { code, number, scale, halfUp: rounding === 'half_up' };
}
