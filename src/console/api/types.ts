/**
 * The types of the API responses, which are derived from the routes' schemas. The console may import only types from
 * the routes.
 */
import type { EventSchema } from '../../api/http/event-schema';
import type { TransactionDryRunSchema } from '../../api/http/json/transaction-json';
import type { AccountPageSchema } from '../../api/http/routes/accounts';
import type { BalanceSchema, BalancesSchema } from '../../api/http/routes/balances';
import type { ChartSchema } from '../../api/http/routes/charts';
import type * as cluster from '../../api/http/routes/cluster';
import type * as history from '../../api/http/routes/history';
import type * as overview from '../../api/http/routes/overview';
import type * as periods from '../../api/http/routes/periods';
import type { ProofSchema } from '../../api/http/routes/proofs';
import type * as reconciliation from '../../api/http/routes/reconciliation';
import type * as reports from '../../api/http/routes/reports';
import type * as sagas from '../../api/http/routes/sagas';
import type * as streams from '../../api/http/routes/streams';
import type { SumEntryPageSchema, SumsSchema } from '../../api/http/routes/sums';
import type { TransferViewSchema } from '../../api/http/routes/transfers';
import type * as webhooks from '../../api/http/routes/webhooks';
import type { Json } from '../../api/http/schemas';

export type Cluster = Json<typeof cluster.ClusterSchema>;
export type Member = Cluster['members'][number];
export type Health = Json<typeof cluster.HealthSchema>;
export type Access = Json<typeof cluster.AccessSchema>;
export type Accounts = Json<typeof AccountPageSchema>;
export type Account = Accounts['accounts'][number];
export type PatternTotals = Json<typeof reports.TotalsSchema>;
export type Balance = Json<typeof BalanceSchema>;
export type Balances = Json<typeof BalancesSchema>;
export type GrantBalance = NonNullable<Balance['grants']>[number];
export type Chart = Json<typeof ChartSchema>;
export type SpendingLimit = Account['spending_limits'][number];
export type LedgerEvent = Json<typeof EventSchema>;
export type Statement = Json<typeof history.StatementSchema>;
export type Entry = Statement['entries'][number];
export type Transfer = Omit<Json<typeof TransferViewSchema>, 'as_of'>;
export type DryRun = Json<typeof TransactionDryRunSchema>;
export type TransferProof = Json<typeof ProofSchema>;
export type Streams = Json<typeof streams.StreamsSchema>;
export type StreamDescription = Json<typeof streams.StreamDescriptionSchema>;
export type Sagas = Json<typeof sagas.SagasSchema>;
export type Webhooks = Json<typeof webhooks.WebhooksSchema>;
export type Report = Json<typeof reports.ReportSchema>;
export type ReportRow = Report['total'];
export type Sums = Json<typeof SumsSchema>;
export type SumEntryPage = Json<typeof SumEntryPageSchema>;
export type ClosedPeriods = Json<typeof periods.ClosedPeriodsSchema>;
export type ClosePreview = Json<typeof periods.ClosePreviewSchema>;
export type Reconciliation = Json<typeof reconciliation.ReconciliationSchema>;
export type Activity = Json<typeof overview.ActivitySchema>;
export type SearchResults = Json<typeof overview.SearchResultsSchema>;
export type MetricsHistory = Json<typeof overview.MetricsHistorySchema>;
export type Consumers = Json<typeof streams.ConsumersSchema>;

export interface TransferPage {
  readonly transfers: readonly Transfer[];
  readonly next_page_token: string;
}
