/** Decodes the requests for reports and sums. */
import type * as wire from '../../proto/generated/ledger-v1';
import { type LabelSumsRequest } from '../../service/accounting/label-sums';
import { REPORT_KINDS } from '../../service/accounting/report-rows';
import { type ReportRequest } from '../../service/accounting/reports';
import { invalid } from '../../service/errors';
import { parseTimeBasis, parseTimestamp } from './history-calls';

export function parseRange(
  request: wire.GetReportRequest | wire.GetSumsRequest,
): Pick<LabelSumsRequest, 'from' | 'to' | 'by' | 'timeZone'> {
  return {
    from: parseTimestamp(request.from, 'from'),
    to: parseTimestamp(request.to, 'to'),
    by: parseTimeBasis(request.by) ?? 'effective',
    timeZone: request.time_zone,
  };
}

export function parseReportRequest(request: wire.GetReportRequest): ReportRequest {
  const kind = REPORT_KINDS[request.kind];
  if (kind === undefined) throw invalid('kind', 'FILTER_INVALID', `There is no report of kind ${request.kind}.`);
  return {
    ...request,
    ...parseRange(request),
    prefix: request.prefix ?? '',
    fiscalYearStart: request.fiscal_year_start,
    kind,
  };
}
