/** Builds what a webhook posts for a log record or a typed event. */
import { createHash } from 'node:crypto';
import { recordJson } from '../api/http/json/record-json';
import { type LogRecordView } from '../group/node-port';
import { meaningOf } from '../ledger/records/record-roles';
import { startOf } from '../ledger/records/record-start';
import { type LogRecord } from '../ledger/records/record-value';
import { type Ledger } from '../partitions/ledger';
import { resultName } from '../ledger/commands/result-codes';
import { payersOf } from '../ledger/splits/split';
import { eventJson } from '../proto/event-json';
import { budgetOf } from '../service/deadline';
import { type EventMessage } from '../service/events/event-content';
import { readCommitted } from '../service/events/nearby-records';
import { contentOf } from '../service/follow/record-content';
import { isDelivered } from '../service/streams/webhook-backlog';

const READ_TIMEOUT_MS = 5_000;

/** The event for one record. It is identical in every delivery attempt. */
export interface WebhookEvent {
  readonly id: string;
  /** The offset of the record. */
  readonly offset: number;
  /** The request body, in JSON. */
  readonly body: string;
  /** The accounts whose events stay in order with this one. If there are none, it keeps its place among all events. */
  readonly payers: readonly string[];
}

/** Builds the event for a record. Resolves to undefined for a record that webhooks do not send. */
export async function eventOf(
  ledger: Ledger,
  partition: number,
  record: LogRecordView,
): Promise<WebhookEvent | undefined> {
  const content = contentOf(record);
  if (!isDelivered(content, record.timestamp)) return undefined;
  const meaning = content?.outcome && meaningOf(content.command?.kind ?? '', content.outcome, record.timestamp);
  const isPartitioned = ledger.partitionCount > 1;
  const startRecord = content && (await findStartRecord(ledger, partition, content));
  const position = isPartitioned ? `${partition}-${record.offset}` : record.offset;
  const json: { outcome?: object } = recordJson(record, startRecord);
  if (meaning?.result !== undefined) json.outcome = { ...json.outcome, result: resultName(meaning.result) };
  // The time is part of the id, because after a restore, a cluster may store different records at offsets that were
  // used before.
  const id = `record-${position}-${record.timestamp}`;
  return {
    id,
    offset: record.offset,
    body: JSON.stringify({ id, ...(isPartitioned && { partition }), ...json }),
    payers: content ? payersOfRecord(content) : [],
  };
}

/** A refund follows the payment of its payee. A record about one account has it as the payee. */
function payersOfRecord({ command, outcome }: LogRecord): string[] {
  if (command?.kind === 'split') return command.request ? [...payersOf(command.request.order)] : [];
  const transfer = command && 'transfer' in command ? command.transfer : command;
  const named =
    transfer && 'debit' in transfer && transfer.debit && 'name' in transfer.debit ? transfer.debit.name : '';
  const payer = outcome?.debitAccount ?? named;
  const isRefund = transfer?.kind === 'refer' && transfer.action === 'reverse';
  return [payer, (isRefund || !payer ? outcome?.creditAccount : undefined) ?? ''].filter((name) => name !== '');
}

export function typedEventOf(event: EventMessage, offset: number): WebhookEvent {
  const { id, transfer, transaction, account, balances } = event;
  const payers = (transfer ? [transfer] : (transaction?.transfers ?? [])).flatMap((leg) =>
    leg.kind === 'reversal' ? [leg.debit_account, leg.credit_account] : leg.debit_account,
  );
  // Sends that different grants have paid must not overtake each other, because each has the owner's `spendable`.
  for (const balance of balances) if (balance.spendable !== undefined) payers.push(balance.account);
  return {
    id,
    offset,
    body: JSON.stringify(eventJson(event)),
    payers: account ? [account.name] : [...new Set(payers.concat(transaction?.requested?.debit_accounts ?? []))],
  };
}

/** A new leader may group the events differently, so the id depends on all of them. */
export function batchOf(events: readonly WebhookEvent[]): Pick<WebhookEvent, 'id' | 'body'> {
  const digest = createHash('sha256')
    .update(events.map(({ id }) => id).join())
    .digest('hex');
  return { id: `batch-${digest.slice(0, 32)}`, body: `[${events.map(({ body }) => body).join()}]` };
}

/** Reads the first record of a cross-partition transfer. Resolves to undefined if retention has dropped it. */
async function findStartRecord(
  ledger: Ledger,
  partition: number,
  { command, outcome }: LogRecord,
): Promise<LogRecordView | undefined> {
  const start = command && startOf(command, partition);
  // The decision about a whole multi-payer transaction concerns no account, and must not look like a payment.
  if (!start || !outcome?.debitHandle) return undefined;
  const budget = budgetOf(Infinity, READ_TIMEOUT_MS);
  return (await readCommitted(ledger.partition(start.partition), start.offset, 1, budget)).records[0];
}
