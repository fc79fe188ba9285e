import { type Webhooks } from './api-types';
import { Loading, useLoaded } from './loading';
import { Table, Time } from './table';

export function WebhookList() {
  const webhooks = useLoaded<Webhooks>('/api/v1/webhooks', 2_000);
  return (
    <>
      <h1>Webhooks</h1>
      <Loading of={webhooks}>
        {({ webhooks: found }) => (
          <Table
            caption="URLs that records are posted to"
            head={['Name', 'URL', 'State', 'Since', 'Last error', 'Next record#', 'Records behind#']}
            rows={found.map(({ name, url, state, reason, since, next_offsets, lag }) => [
              name,
              url,
              state,
              <Time micros={since} />,
              reason,
              next_offsets.join(', '),
              lag,
            ])}
            empty="No webhooks. Create one with the command ledger webhook create."
          />
        )}
      </Loading>
    </>
  );
}
