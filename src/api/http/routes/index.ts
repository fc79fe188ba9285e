/** All routes of the HTTP server. */
import { CHART_ROUTES } from './charts';
import { DEV_CLOCK_ROUTES } from './dev-clock';
import { PERIOD_ROUTES } from './periods';
import { RECONCILIATION_ROUTES } from './reconciliation';
import { REPORT_ROUTES } from './reports';
import { DIAGNOSTIC } from '../../../security/permissions/call-permissions';
import { openApiDocument, type RouteGroup } from '../openapi/openapi';
import { text } from '../reply';
import { type Route, route } from '../route';
import { ACCOUNT_ROUTES } from './accounts';
import { BALANCE_ROUTES } from './balances';
import { CLUSTER_ROUTES } from './cluster';
import { CONSOLE_ROUTES } from './console-page';
import { EVENT_ROUTES } from './events';
import { HISTORY_ROUTES } from './history';
import { LEDGER_ROUTES } from './ledgers';
import { OPERATION_ROUTES } from './operations';
import { OVERVIEW_ROUTES } from './overview';
import { PRODUCE_ROUTES } from './produce';
import { PROOF_ROUTES } from './proofs';
import { SAGA_ROUTES } from './sagas';
import { STREAM_ROUTES } from './streams';
import { SUM_ROUTES } from './sums';
import { SETTLEMENT_ROUTES } from './settlements';
import { TRANSACTION_ROUTES } from './transactions';
import { TRANSFER_BATCH_ROUTES } from './transfer-batches';
import { TRANSFER_ROUTES } from './transfers';
import { TYPED_EVENT_ROUTES } from './typed-events';
import { WEBHOOK_ROUTES } from './webhooks';

/** The OpenAPI document. It is built on first use, so that a node starts sooner. */
let cachedOpenApiJson: string | undefined;

const GROUPS: readonly RouteGroup[] = [
  {
    name: 'transfers',
    description: 'Payments, holds and reversals.',
    routes: [...TRANSFER_ROUTES, ...TRANSFER_BATCH_ROUTES],
  },
  {
    name: 'transactions',
    description: 'Transfers that succeed or fail together.',
    routes: [...TRANSACTION_ROUTES, ...SETTLEMENT_ROUTES],
  },
  { name: 'ledgers', description: 'Currencies and other units.', routes: LEDGER_ROUTES },
  {
    name: 'accounting',
    description: 'Charts, reports, closed periods and reconciliation.',
    routes: [...CHART_ROUTES, ...REPORT_ROUTES, ...SUM_ROUTES, ...PERIOD_ROUTES, ...RECONCILIATION_ROUTES],
  },
  { name: 'accounts', description: 'Accounts and their balances.', routes: [...ACCOUNT_ROUTES, ...BALANCE_ROUTES] },
  {
    name: 'history',
    description: 'Statements, searches and activity.',
    routes: [...HISTORY_ROUTES, ...OVERVIEW_ROUTES],
  },
  { name: 'proofs', description: 'Signed heads of the log, and proofs against them.', routes: PROOF_ROUTES },
  {
    name: 'streams',
    description: 'Records, events and consumers.',
    routes: [...TYPED_EVENT_ROUTES, ...EVENT_ROUTES, ...STREAM_ROUTES, ...PRODUCE_ROUTES],
  },
  { name: 'webhooks', description: 'Delivery of records to URLs.', routes: WEBHOOK_ROUTES },
  {
    name: 'cluster',
    description: 'Members, health and metrics.',
    routes: [...SAGA_ROUTES, ...CLUSTER_ROUTES, ...OPERATION_ROUTES],
  },
];

export const ROUTES: readonly Route[] = [
  ...GROUPS.flatMap(({ routes }) => routes),
  ...CONSOLE_ROUTES,
  ...DEV_CLOCK_ROUTES,
  route('GET /openapi.json', {
    summary: 'Get the OpenAPI document, which is the same on every cluster',
    permission: DIAGNOSTIC,
    responses: {},
    handle: (_, { node }) =>
      text(
        (cachedOpenApiJson ??= JSON.stringify(openApiDocument(GROUPS, node.cluster.info.version))),
        'application/json',
      ),
  }),
];
