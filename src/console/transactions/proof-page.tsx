import { useState } from 'preact/hooks';
import { apiPath, saveAsDownload } from '../api/http';
import { type TransferProof } from '../api/types';
import { useLoaded } from '../api/use-loaded';
import { formatCount } from '../format/text';
import { link } from '../shell/router';
import { Card, type Fact, Facts, Page } from '../ui/layout';
import { Loading } from '../ui/states';
import { Id, Time } from '../ui/values';

const PROOF_FILE_NAME = 'proof.json';

function factsOf({ format, head }: TransferProof): Fact[] {
  return [
    [
      'Discloses',
      format === 'ledger-node/excerpt-proof/1'
        ? 'This transfer only'
        : 'This transfer and all other records of its batch',
    ],
    ['Signing node', head.node],
    ['Signed at', <Time micros={head.time} withSeconds />],
    ['Log entries', formatCount(head.size)],
    ['Root hash', <Id id={head.root} />],
    ['Check it with', <code>npx ledger verify-proof {PROOF_FILE_NAME} --keys keys.json</code>],
  ];
}

/**
 * Shows the proof of a transfer. Verification is left to the CLI, because a page that a node serves cannot vouch for
 * that node.
 */
export function ProofPage({ id }: { id: string }) {
  // The id is kept, so that the choice does not carry over to the proof of another transfer.
  const [batchId, setBatchId] = useState<string>();
  const isBatch = batchId === id;
  const proof = useLoaded<TransferProof>(apiPath(['transfers', id, 'proof'], isBatch ? { whole_batch: true } : {}));
  const downloadButton = proof.value && (
    <button class="primary" onClick={() => saveAsDownload(new Blob([JSON.stringify(proof.value)]), PROOF_FILE_NAME)}>
      Download the proof
    </button>
  );
  return (
    <Page
      title="Proof"
      above={
        <>
          <a href="#/transactions">Transactions</a> / <Id id={id} href={link(['transfers', id])} />
        </>
      }
      actions={downloadButton}
    >
      <Loading of={proof}>
        {(found) => (
          <Card title="This transfer is in the log that a node has signed">
            <Facts facts={factsOf(found)} />
          </Card>
        )}
      </Loading>
      <label>
        <input type="checkbox" checked={isBatch} onChange={() => setBatchId(isBatch ? undefined : id)} /> Include the
        whole batch for an auditor, with other customers' records
      </label>
    </Page>
  );
}
