/**
 * Names the blocks of commands that have no `run` or `http` mark, and lists those that sessions.ts does not type. A name is
 * the page and the heading, followed by a number from the second such block of a section on.
 */
import { documents, type Example, fences, read } from './documents';

const CLIENT_PAGES = ['go', 'python', 'typescript'].map((name) => `clients/${name}/README.md`);
const SHELL = /^(sh|bash|zsh|shell|console)\b/;
const STARTS_WITH_PROGRAM = /^(\$ |\.\/|(npx|npm|ledger|curl|grpcurl|docker) |ledger-node -)/;

export function commandBlocks(): Map<string, Example> {
  const blocks = new Map<string, Example>();
  for (const page of [...documents(), ...CLIENT_PAGES]) {
    const lines = read(page).split('\n');
    const all = fences(lines.join('\n').replace(/^ +```/gm, '```'));
    let heading = '';
    let proseStart = 0;
    for (const [at, block] of all.entries()) {
      const { info, line, text } = block;
      heading =
        lines
          .slice(proseStart, line)
          .findLast((one) => /^#+ /.test(one))
          ?.replace(/^#+ /, '') ?? heading;
      proseStart = line + text.split('\n').length;
      // The runners of marked blocks find neither indented ones nor those of the clients' pages.
      const isMarked = /^```sh (run|http)$/.test(lines[line - 1]!) && !CLIENT_PAGES.includes(page);
      if (isMarked || !(SHELL.test(info) || (info === '' && STARTS_WITH_PROGRAM.test(text)))) continue;
      let name = `${page}#${heading}`;
      for (let n = 2; blocks.has(name); n++) name = `${page}#${heading} ${n}`;
      blocks.set(name, { block, output: all[at + 1]?.info === 'output' ? all[at + 1]!.text : undefined });
    }
  }
  return blocks;
}

const of = (page: string, ...headings: string[]) => headings.map((heading) => `${page}#${heading}`);
const numbered = (name: string, count: number) =>
  Array.from({ length: count }, (_, i) => (i === 0 ? name : `${name} ${i + 1}`));

/** The tests, or the suites that tests import, that take these blocks from their pages. */
export const READ_BY_TESTS: Record<string, string[]> = {
  'docs/procedures/operations': of('docs/members.md', 'Three nodes by hand', 'Remove a node'),
  'docs/procedures/backup': [
    'docs/backup.md#Take a backup',
    ...of('docs/recovery.md', 'Rehearse a recovery', 'Restore a backup'),
  ],
  'docs/procedures/failures': ['docs/recovery.md#Confirm a node'],
  'docs/procedures/majority': ['docs/recovery.md#Recover from a lost majority'],
  'docs/data-procedures': numbered('docs/recovery.md#Restore from the archive', 3),
  'docs/procedures/partitions': [
    'docs/members.md#Start all nodes with the same flags',
    'docs/recovery.md#A partition has lost entries',
    ...numbered('docs/recovery.md#Every node ends at the same entry', 2),
  ],
  'deploy/chart-upgrades': of(
    'docs/kubernetes.md',
    'Upgrade the chart',
    'Add and remove nodes',
    'Add and remove nodes 3',
    'Grow the volumes',
  ),
  'deploy/scaling': ['docs/kubernetes.md#Add and remove nodes 2'],
  'security/tenants/lock-out': numbered('docs/security.md#If you are locked out', 2),
  'languages/first-payment': ['docs/python.md#Install'],
  'languages/tools/main-job': numbered('README.md#A log and a ledger on three nodes', 2),
  'embedded/installed-package': numbered('docs/deployment.md#Install the server', 2),
};

/** The tests that run the programs of these blocks with their own folders, addresses and credentials. */
export const REPEATED_BY_TESTS: Record<string, string[]> = {
  'console/quickstart': ['README.md#ledger-node', 'README.md#Form a cluster'],
  'deploy/three-machines': ['docs/deployment.md#systemd'],
  'clients/typescript/package': ['docs/client.md#Install', 'clients/typescript/README.md#ledger-node-client'],
  'clients/generated/marketplace': ['docs/api-http.md#Generated clients'],
  'languages/manual': [
    'clients/go/README.md#The Go client of ledger-node',
    'clients/python/README.md#The Python client of ledger-node',
  ],
  'integration/relay': ['docs/relay.md#Relay to Kafka and NATS', 'docs/relay.md#Sending records again'],
  'examples/card-wallet': ['examples/card-wallet/README.md#Card wallet'],
  'examples/digital-wallet': ['examples/digital-wallet/README.md#Digital wallet'],
  'examples/distributed-signup': ['examples/distributed-signup/README.md#Distributed signup'],
  'console/demo': ['docs/console.md#The console'],
  'examples/go-ledger': ['examples/go-ledger/README.md#Migrate from the Go ledger'],
  'examples/lender': ['examples/lender/README.md#Lender'],
  'examples/prepaid-credits': ['examples/prepaid-credits/README.md#Prepaid credits'],
  'examples/marketplace': ['examples/marketplace/README.md#Marketplace'],
};

/** The blocks and whole pages that no test runs, by the reason. */
export const NOT_RUN: Record<string, string[]> = {
  'They run the tests themselves.': [
    'CONTRIBUTING.md',
    'docs/internals/raft.md',
    'docs/internals/simulator.md',
    'docs/internals/soak.md',
    'docs/internals/tests.md',
  ],
  'A benchmark needs idle machines for minutes.': [
    'docs/benchmarks.md',
    'examples/digital-wallet/README.md#Measure your own machines',
  ],
  'They need Kubernetes.': of('docs/kubernetes.md', 'Certificates in one Secret', 'Certificates from cert-manager'),
  'They need a container engine.': numbered('docs/deployment.md#Containers', 2),
  'They need a public witness, a git host or AWS.': [
    'docs/proofs.md#Public witnesses 2',
    'docs/go.md#Install',
    'docs/archive.md#Set up',
  ],
};
