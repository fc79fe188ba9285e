import { EditWebhook } from '../actions/edit-webhook';
import { apiPath } from '../api/http';
import { type Webhooks } from '../api/types';
import { useLoaded } from '../api/use-loaded';
import { formatCount, sentenceCase } from '../format/text';
import { Card, Page } from '../ui/layout';
import { Empty, Loading } from '../ui/states';
import { type Column, LongTable } from '../ui/table';
import { Badge, Time } from '../ui/values';

const REFRESH_MS = 2_000;

const COLUMNS: readonly Column<Webhooks['webhooks'][number]>[] = [
  {
    title: 'Webhook',
    cell: ({ name, url }) => (
      <>
        <strong>{name}</strong>
        <small>{url}</small>
      </>
    ),
  },
  {
    title: 'Status',
    cell: ({ state, reason }) => (
      <>
        <Badge tone={state === 'failing' ? 'bad' : state === 'paused' ? 'neutral' : 'good'}>
          {sentenceCase(state)}
        </Badge>
        <small>{reason}</small>
      </>
    ),
  },
  { title: 'Since', isOptional: true, cell: ({ since }) => <Time micros={since} /> },
  { title: 'Records behind', isNumber: true, cell: ({ lag }) => formatCount(lag) },
  { title: 'Actions', cell: (webhook) => <EditWebhook key={webhook.name} webhook={webhook} /> },
];

export function WebhooksPage() {
  const loadedWebhooks = useLoaded<Webhooks>(apiPath(['webhooks']), REFRESH_MS);
  const emptyState = (
    <Empty title="No webhooks">
      Create one with <code>ledger webhook create</code> to post records to your service.
    </Empty>
  );
  return (
    <Page title="Webhooks">
      <Card>
        <Loading of={loadedWebhooks}>
          {({ webhooks }) => <LongTable label="Webhooks" columns={COLUMNS} rows={webhooks} emptyState={emptyState} />}
        </Loading>
      </Card>
    </Page>
  );
}
