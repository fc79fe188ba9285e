/** The types of the API responses, which follow from the schemas of the routes. Only types may be imported from there. */
import type { AccountPage } from '../api/http/routes/accounts';
import type * as cluster from '../api/http/routes/cluster';
import type * as history from '../api/http/routes/history';
import type { Proof } from '../api/http/routes/proofs';
import type * as streams from '../api/http/routes/streams';
import type { TransferView } from '../api/http/routes/transfers';
import type * as webhooks from '../api/http/routes/webhooks';
import type { Json } from '../api/http/schemas';

export type Cluster = Json<typeof cluster.Cluster>;
export type Member = Cluster['members'][number];
export type WriteSeconds = NonNullable<Cluster['write_seconds']>;
export type Access = Json<typeof cluster.Access>;
export type Account = Json<typeof AccountPage>['accounts'][number];
export type Statement = Json<typeof history.Statement>;
export type Entry = Statement['entries'][number];
export type Transfer = Omit<Json<typeof TransferView>, 'as_of'>;
export type Hold = NonNullable<Transfer['hold']>;
export type TransferProof = Json<typeof Proof>;
export type Streams = Json<typeof streams.Streams>;
export type Webhooks = Json<typeof webhooks.Webhooks>;
