/** The handlers of ledger.v1.Accounting. */
import { type UntypedServiceImplementation } from '@grpc/grpc-js';
import { ACCOUNT_TYPES, type AccountType } from '../../ledger/accounting/chart';
import { formatMinor } from '../../ledger/commands/amounts';
import { type SignedSeal } from '../../proof/balance-proof';
import * as wire from '../../proto/generated/ledger-v1';
import { type ChartEntrySpec, getChart, setChart, type StoredChartSpec } from '../../service/accounting/charts';
import { type ClosePreview, previewClose } from '../../service/accounting/close-preview';
import { readConvertedReport } from '../../service/accounting/converted-reports';
import { importTurn } from '../../service/accounting/import-turn';
import { readLabelSums } from '../../service/accounting/label-sums';
import { type ListedLedger, listLedgers } from '../../service/accounting/ledger-list';
import { closePeriod, listClosedPeriods, type PeriodView, proveBalance } from '../../service/accounting/periods';
import { type ReportRow } from '../../service/accounting/report-rows';
import { readReport } from '../../service/accounting/reports';
import { readTotals } from '../../service/accounting/totals';
import { TURN_LEASE_MS, TURN_STEPS } from '../../service/backend';
import { type CallContext } from '../../service/call-context';
import { labelFilterOf } from '../../service/ledger/label-items';
import { invalid } from '../../service/errors';
import { type Read } from '../../service/ledger/reads';
import { accountingStreams } from './streams/accounting-streams';
import { type GrpcApi, type UnaryHandlers } from './grpc-api';
import { accountOrParent, getDailyBalances, getStatement, parsePoint, parseTimestamp } from './history-calls';
import { decodeConsistency } from './ledger-codec';
import { parseRange, parseReportRequest } from './report-request';
import { setTimeZone, zonesOfRequests } from '../../service/accounting/ledger-zones';
import { checkCount } from '../../service/encode';

export function accountingService(api: GrpcApi): UntypedServiceImplementation {
  return { ...accountingStreams(api), ...api.unaryMethods(accountingCalls(api)) };
}

function accountingCalls(api: GrpcApi): UnaryHandlers<'partial'> {
  const { node } = api;
  return {
    GetStatement: (request, context) => getStatement(api, request, context),
    GetDailyBalances: (request, context) => getDailyBalances(api, request, context),
    ImportTurn: (request, context) => answerImportTurn(api, request, context),
    async ListLedgers({ consistency }, context) {
      const { value, position } = await listLedgers(node.ledger, decodeConsistency(consistency), context);
      return { ledgers: value.map(ledgerToWire), position };
    },
    async SetTimeZone({ ledger, time_zone }, context) {
      const { value, position } = await setTimeZone(node, ledger, time_zone, context);
      return { time_zone: value, position };
    },
    GetTimeZones: (request, context) => getTimeZones(api, request, context),
    SetChart: async ({ ledger, strict, accounts, replace_limits }, context) =>
      chartToWire(
        await setChart(node, ledger, { strict, replace_limits, accounts: accounts.map(parseChartEntry) }, context),
      ),
    GetChart: async ({ ledger, account = '', consistency }, context) =>
      chartToWire(await getChart(node, { code: ledger, account }, decodeConsistency(consistency), context)),
    async GetTotals(request, context) {
      const { name: pattern, subaccounts } = accountOrParent('pattern', request.pattern, request.parent_account);
      const query = {
        ledger: request.ledger,
        pattern,
        subaccounts,
        withHeld: true,
        at: request.at ? parsePoint(request.at) : undefined,
      };
      const { value, position } = await readTotals(node.ledger, query, decodeConsistency(request.consistency), context);
      return { ...value, position };
    },
    GetSums: (request, context) => getSums(api, request, context),
    async GetReport(request, context) {
      const query = parseReportRequest(request);
      const consistency = decodeConsistency(request.consistency);
      const { value, position } = await (request.conversion
        ? readConvertedReport(node.ledger, query, request.conversion, consistency, context)
        : readReport(node.ledger, query, consistency, context));
      const { rows, types, total } = value;
      return { ...value, rows: rows.map(rowToWire), types: types.map(rowToWire), total: rowToWire(total), position };
    },
    async ClosePeriod(request, context) {
      const before = parseTimestamp(request.before, 'before');
      const dryRunBefore = parseTimestamp(request.dry_run_before, 'dry_run_before');
      if (dryRunBefore) {
        if (before) throw invalid('before', 'MOMENT_INVALID', 'Give before or dry_run_before, but not both.');
        const { value, position } = await previewClose(node, request.ledger, dryRunBefore, context);
        return { preview: previewToWire(value), position };
      }
      if (!before) throw invalid('before', 'MOMENT_INVALID', 'The time before which the ledger is closed is missing.');
      const { value, position, replayed } = await closePeriod(
        node,
        { code: request.ledger, before, accept: request.accept },
        context,
      );
      return { period: periodToWire(value), position, replayed };
    },
    async ListClosedPeriods({ ledger, consistency }, context) {
      const { value, position } = await listClosedPeriods(node, ledger, decodeConsistency(consistency), context);
      return { periods: value.map(periodToWire), position };
    },
    async GetBalanceProof({ account, before }, context) {
      const proof = await proveBalance(node, account, parseTimestamp(before, 'before'), context);
      return { ...proof, path: [...proof.path], seal: sealToWire(proof.seal) };
    },
  };
}

async function getTimeZones(
  { node, limits }: GrpcApi,
  request: wire.GetTimeZonesRequest,
  context: CallContext,
): Promise<wire.GetTimeZonesResponseOut> {
  checkCount(request.subjects.length, limits, 'subjects');
  const subjects = request.subjects.map(({ refers_to: refersTo, handles, ...subject }) => ({
    ...subject,
    refersTo,
    handles: handles.map(Number),
  }));
  const zones = await zonesOfRequests(node.ledger, subjects, context, decodeConsistency(request.consistency));
  return { time_zones: zones.map((zone) => zone ?? '') };
}

async function answerImportTurn(
  { node }: GrpcApi,
  request: wire.ImportTurnRequest,
  context: CallContext,
): Promise<wire.ImportTurnResponseOut> {
  const step = TURN_STEPS.find((name) => name === request.step);
  if (!step) throw invalid('step', 'FILTER_INVALID', `The step must be one of ${TURN_STEPS.join(', ')}.`);
  const key = await importTurn(node, { ...request, step, isJournal: request.journal }, context);
  return { granted: key !== '', lease_ms: TURN_LEASE_MS, key };
}

async function getSums(
  { node }: GrpcApi,
  request: wire.GetSumsRequest,
  context: CallContext,
): Promise<wire.GetSumsResponseOut> {
  const { name: pattern, subaccounts } = accountOrParent('pattern', request.pattern, request.parent_account);
  const question = {
    ...parseRange(request),
    ledger: request.ledger,
    pattern,
    subaccounts,
    sumBy: request.sum_by,
    labels: labelFilterOf(request.labels),
    conversion: request.conversion ?? undefined,
  };
  const { value, position } = await readLabelSums(
    node.ledger,
    question,
    decodeConsistency(request.consistency),
    context,
  );
  const rows = value.rows.map((row) => ({ ...row, values: row.values.map((text) => (text === null ? {} : { text })) }));
  return { ...value, rows, position };
}

function ledgerToWire(ledger: ListedLedger): wire.LedgerInfoOut {
  const { code, scale, autoOpen, rounding, defaultMinBalance: min, defaultMaxBalance: max, closedBefore } = ledger;
  return {
    code,
    scale,
    auto_open: autoOpen,
    time_zone: ledger.timeZone,
    rounding: rounding === 'half_up' ? wire.Rounding.HALF_UP : wire.Rounding.REJECT,
    ...(min !== undefined && { default_min_balance: formatMinor(min, scale) }),
    ...(max !== undefined && { default_max_balance: formatMinor(max, scale) }),
    ...(closedBefore !== undefined && { closed_before: closedBefore }),
  };
}

function rowToWire(row: ReportRow): wire.ReportRowOut {
  return { ...row, type: typeToWire(row.type) };
}

function parseChartEntry(entry: wire.ChartEntrySpec, i: number): ChartEntrySpec {
  const type = ACCOUNT_TYPES[entry.type - 1];
  if (type) return { ...entry, type };
  const field = `accounts[${i}].type`;
  throw invalid(field, 'CHART_INVALID', `${field} must be one of ${ACCOUNT_TYPES.join(', ')}.`);
}

function typeToWire(type: AccountType | null): number {
  return type === null ? 0 : ACCOUNT_TYPES.indexOf(type) + 1;
}

function chartToWire({ value: { strict, accounts }, position }: Read<StoredChartSpec>): wire.ChartResponseOut {
  return { strict, accounts: accounts.map((entry) => ({ ...entry, type: typeToWire(entry.type) })), position };
}

function sealToWire({ clusterId, nodeId, totalsHash, ...seal }: SignedSeal): wire.SignedSealOut {
  return { ...seal, cluster_id: clusterId, node_id: nodeId, totals_hash: totalsHash };
}

function previewToWire(preview: ClosePreview): wire.ClosePreviewOut {
  const { unswept_grants: unswept, closing_entries: closing, divided_day: divided, totals, ...counts } = preview;
  return {
    ...counts,
    totals: totalsToWire(totals),
    ...(unswept > 0 && { unswept_grants: unswept }),
    ...(closing > 0 && { closing_entries: closing }),
    ...(divided > 0 && { divided_day: divided }),
  };
}

function totalsToWire(totals: PeriodView['totals']): wire.TypeTotalOut[] {
  return totals.map(({ type, closing }) => ({ type: typeToWire(type), closing }));
}

function periodToWire({ before, closedAt, seal, totals, totalsSalt }: PeriodView): wire.ClosedPeriodInfoOut {
  return {
    before,
    closed_at: closedAt,
    totals: totalsToWire(totals),
    ...(seal && { seal: sealToWire(seal) }),
    ...(totalsSalt && { totals_salt: totalsSalt }),
  };
}
