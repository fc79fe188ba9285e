import { save } from './api';
import { Loading, useLoaded } from './loading';
import { type TransferProof } from './api-types';
import { Time, TransferLink } from './table';

/**
 * Shows a transfer's signed proof. Verification is left to the CLI, because a page served by the node cannot vouch for
 * that node.
 */
export function ProofView({ id }: { id: string }) {
  const proof = useLoaded<TransferProof>(`/api/v1/transfers/${encodeURIComponent(id)}/proof`);
  const file = `proof-${id}.json`;
  return (
    <>
      <h1>Proof</h1>
      <Loading of={proof}>
        {(found) => (
          <>
            <p>
              Transfer <TransferLink id={id} /> is in the log that a node has signed.
            </p>
            <dl>
              <dt>Discloses</dt>
              <dd>
                {found.format === 'ledger-node/excerpt-proof/1'
                  ? 'This transfer only'
                  : 'This transfer and all other records of its batch'}
              </dd>
              <dt>Signed by node</dt>
              <dd>{found.head.node}</dd>
              <dt>Signed at</dt>
              <dd>
                <Time micros={found.head.time} />
              </dd>
              <dt>Entries of the log</dt>
              <dd>{found.head.size}</dd>
              <dt>Root hash</dt>
              <dd>
                <code>{found.head.root}</code>
              </dd>
            </dl>
            <p>
              <button onClick={() => save(new Blob([JSON.stringify(found)]), file)}>Download the proof</button>
            </p>
            <p>
              Check it with keys that you have: <code>npx ledger verify-proof {file} --keys keys.json</code>
            </p>
          </>
        )}
      </Loading>
    </>
  );
}
