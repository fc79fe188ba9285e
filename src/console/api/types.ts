/**
 * The types of the API responses, which are derived from the routes' schemas. The console may import only types from
 * the routes.
 */
import type { AccountPage } from '../../api/http/routes/accounts';
import type * as cluster from '../../api/http/routes/cluster';
import type * as history from '../../api/http/routes/history';
import type * as overview from '../../api/http/routes/overview';
import type * as periods from '../../api/http/routes/periods';
import type { Proof } from '../../api/http/routes/proofs';
import type * as reconciliation from '../../api/http/routes/reconciliation';
import type * as reports from '../../api/http/routes/reports';
import type * as sagas from '../../api/http/routes/sagas';
import type * as streams from '../../api/http/routes/streams';
import type { TransferView } from '../../api/http/routes/transfers';
import type * as webhooks from '../../api/http/routes/webhooks';
import type { Json } from '../../api/http/schemas';

export type Cluster = Json<typeof cluster.Cluster>;
export type Member = Cluster['members'][number];
export type Access = Json<typeof cluster.Access>;
export type Accounts = Json<typeof AccountPage>;
export type Account = Accounts['accounts'][number];
export type Statement = Json<typeof history.Statement>;
export type Entry = Statement['entries'][number];
export type Transfer = Omit<Json<typeof TransferView>, 'as_of'>;
export type TransferProof = Json<typeof Proof>;
export type Streams = Json<typeof streams.Streams>;
export type StreamDescription = Json<typeof streams.StreamDescription>;
export type Sagas = Json<typeof sagas.Sagas>;
export type Webhooks = Json<typeof webhooks.Webhooks>;
export type Report = Json<typeof reports.Report>;
export type ReportRow = Report['total'];
export type ClosedPeriods = Json<typeof periods.ClosedPeriods>;
export type Reconciliation = Json<typeof reconciliation.Reconciliation>;
export type Activity = Json<typeof overview.Activity>;
export type SearchResults = Json<typeof overview.SearchResults>;
export type MetricsHistory = Json<typeof overview.MetricsHistory>;
export type Consumers = Json<typeof streams.Consumers>;

export interface TransferPage {
  readonly transfers: readonly Transfer[];
  readonly next_page_token: string;
}
