/** All routes of the HTTP server. */
import { CHART_ROUTES } from './charts';
import { PERIOD_ROUTES } from './periods';
import { RECONCILIATION_ROUTES } from './reconciliation';
import { REPORT_ROUTES } from './reports';
import { NEEDS_NOTHING } from '../../../security/permissions/call-permissions';
import { openApiDocument } from '../openapi';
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
import { TRANSACTION_ROUTES } from './transactions';
import { TRANSFER_BATCH_ROUTES } from './transfer-batches';
import { TRANSFER_ROUTES } from './transfers';
import { WEBHOOK_ROUTES } from './webhooks';

/** The OpenAPI document. It is built on first use, so that a node starts sooner. */
let cachedOpenApiJson: string | undefined;

export const ROUTES: readonly Route[] = [
  ...TRANSFER_ROUTES,
  ...TRANSFER_BATCH_ROUTES,
  ...TRANSACTION_ROUTES,
  ...LEDGER_ROUTES,
  ...CHART_ROUTES,
  ...REPORT_ROUTES,
  ...PERIOD_ROUTES,
  ...RECONCILIATION_ROUTES,
  ...ACCOUNT_ROUTES,
  ...BALANCE_ROUTES,
  ...HISTORY_ROUTES,
  ...OVERVIEW_ROUTES,
  ...PROOF_ROUTES,
  ...SAGA_ROUTES,
  ...EVENT_ROUTES,
  ...STREAM_ROUTES,
  ...PRODUCE_ROUTES,
  ...CLUSTER_ROUTES,
  ...WEBHOOK_ROUTES,
  ...OPERATION_ROUTES,
  ...CONSOLE_ROUTES,
  route('GET /openapi.json', {
    summary: 'Get the OpenAPI document, which is the same on every cluster',
    permission: NEEDS_NOTHING,
    responses: {},
    handle: (_, { node }) =>
      text(
        (cachedOpenApiJson ??= JSON.stringify(openApiDocument(ROUTES, node.cluster.info.version))),
        'application/json',
      ),
  }),
];
