/** The methods of ledger.v1.Accounting whose response is too large for one message. */
import { type UntypedServiceImplementation } from '@grpc/grpc-js';
import type * as wire from '../../../proto/generated/ledger-v1';
import { invalid } from '../../../service/errors';
import { type JobContext } from '../../../books/jobs/job';
import { exportJournal } from '../../../books/journal/export-journal';
import { DEFAULT_DAYS, reconcile, type ReconciliationPart } from '../../../books/reconciliation/reconcile';
import { exportTrialBalance } from '../../../books/trial-balance/export-trial-balance';
import { serveStream, type SubscriptionCall, writeAndFlush } from '../calls/subscription-stream';
import { type GrpcApi, requireDecoded } from '../grpc-api';
import { parseTimestamp } from '../history-calls';
import { decodeConsistency } from '../ledger-codec';
import { parseReportRequest } from '../report-request';

/** Maximum size of one response, well below the 4 MiB limit of a gRPC message. */
const CHUNK_BYTES = 1024 * 1024;
const SIDES = [undefined, 'debit', 'credit'] as const;

export function accountingStreams(api: GrpcApi): UntypedServiceImplementation {
  return {
    Reconcile: finiteStreamHandler(api, 'Reconcile', async function* (request: wire.ReconcileRequest, context) {
      const { money_in: side, days = DEFAULT_DAYS, profile, options, format, sheet, derive_ids: deriveIds } = request;
      if (!(side in SIDES)) throw invalid('money_in', 'FILTER_INVALID', `There is no side ${side}.`);
      const query = {
        ...request,
        days,
        moneyIn: SIDES[side],
        decisions: {
          confirm: request.confirm,
          match: request.match,
          unmatch: request.unmatch,
          bookLines: request.book_lines,
        },
        reading: { profile, options, format, sheet, deriveIds },
      };
      for await (const part of reconcile(api, query, context)) yield partToWire(part);
    }),
    ExportJournal: finiteStreamHandler(
      api,
      'ExportJournal',
      async function* (request: wire.ExportJournalRequest, context) {
        const range = { from: parseTimestamp(request.from, 'from'), to: parseTimestamp(request.to, 'to') };
        const { time_zone, fiscal_year_start } = request;
        const query = {
          ...request,
          ...range,
          timeZone: time_zone,
          fiscalYearStart: fiscal_year_start,
          consistency: decodeConsistency(request.consistency),
        };
        for await (const data of chunksOf(exportJournal(api.node, query, context)))
          yield { data, time_zone, fiscal_year_start };
      },
    ),
    ExportTrialBalance: finiteStreamHandler(
      api,
      'ExportTrialBalance',
      async function* ({ report, details }: wire.ExportTrialBalanceRequest, context) {
        if (!report) throw invalid('report', 'FILTER_INVALID', 'The request needs a report that names the ledger.');
        const request = {
          report: parseReportRequest(report),
          conversion: report.conversion ?? undefined,
          details,
          consistency: decodeConsistency(report.consistency),
        };
        for await (const data of chunksOf(exportTrialBalance(api.node.ledger, request, context))) yield { data };
      },
    ),
  };
}

async function* chunksOf(parts: AsyncIterable<string>): AsyncGenerator<Buffer> {
  for await (const text of parts) {
    const bytes = Buffer.from(text);
    for (let at = 0; at < bytes.length; at += CHUNK_BYTES) yield bytes.subarray(at, at + CHUNK_BYTES);
  }
}

function finiteStreamHandler<Request, Response>(
  api: GrpcApi,
  name: string,
  responses: (request: Request, context: JobContext) => AsyncIterable<Response>,
): (call: SubscriptionCall<Request, Response>) => void {
  return (call) => {
    const budget = { ...api.stepBudget(call), progress: { hasWritten: false } };
    const work = async (signal: AbortSignal): Promise<void> => {
      const request = requireDecoded(call.request);
      const idempotencyKey = call.metadata.get('idempotency-key')[0]?.toString();
      const context = { ...api.contextOf(call, budget), signal, idempotencyKey };
      for await (const response of responses(request, context)) {
        context.access.revalidate();
        await writeAndFlush(call, response, signal);
      }
      call.end();
    };
    void serveStream(api, name, call, work, budget);
  };
}

function partToWire(part: ReconciliationPart): wire.ReconcileResponseOut {
  if (!('summary' in part)) return { [part.list]: part.rows.map(withoutNulls) };
  const { money_in: side, balances, report, applied, account, ledger } = part.summary;
  const summary = {
    account,
    ledger,
    money_in: SIDES.indexOf(side),
    balances: withoutNulls(balances),
    report: withoutNulls(report),
    ...(applied && { applied }),
  };
  return { summary, position: part.position };
}

function withoutNulls(fields: object): object {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== null));
}
