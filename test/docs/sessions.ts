/** The manual's blocks that need files, earlier data or a node of their own. The steps of a session share a folder. */
export interface Step {
  /** A name from command-blocks.ts. */
  readonly block: string;
  /** Whether the running nodes are stopped first. */
  readonly stopsNodes?: boolean;
  /** The name of a node with a new cluster and a database, which replaces the running nodes before the step. */
  readonly newNode?: string;
  readonly usesCertificates?: boolean;
  /** Commands that create what the page assumes. */
  readonly before?: string;
  /** Commands that show the block's effect. */
  readonly after?: string;
  /** Replaces the placeholders of the block, and the values that are only examples. */
  readonly values?: Record<string, string>;
  readonly prints: RegExp;
}

interface Session {
  readonly title: string;
  readonly programs?: readonly string[];
  readonly hasPostgres?: boolean;
  /** By day, the built `ledger` then runs each command only once; see `runRepeatsInProcess` in terminal.ts. */
  readonly repeatsCommands?: boolean;
  readonly steps: readonly Step[];
}

const step = (block: string, prints: RegExp, rest: Partial<Step> = {}): Step => ({
  block: `docs/${block}`,
  prints,
  ...rest,
});
const day = (fromToday: number) => new Date(Date.now() + fromToday * 86_400_000).toISOString().slice(0, 10);
const file = (name: string, text: string) => `cat > ${name} <<'END'\n${text}\nEND\n`;
/** Saves the lines of a page from the one that matches `first` to the end of its block. */
const save = (name: string, page: string, first: string) =>
  `sed -n '/^${first}/,$ { /^\`\`\`/q; p; }' "$CHECKOUT/docs/${page}" > ${name}\n`;
/** Lets a block continue after a refusal that its page announces. */
const SHOW_STATUS = 'ledger() { command ledger "$@" 2>&1 || echo "status $?"; }';
const NEW_CLUSTER = { stopsNodes: true, before: 'rm -rf data' };

function camt(name: string, day: string): string {
  const amount = (value: string) => `<Amt Ccy="EUR">${value}</Amt><CdtDbtInd>CRDT</CdtDbtInd>`;
  const balance = (type: string, value: string) =>
    `<Bal><Tp><CdOrPrtry><Cd>${type}</Cd></CdOrPrtry></Tp>${amount(value)}<Dt><Dt>${day}</Dt></Dt></Bal>`;
  return file(
    name,
    `<?xml version="1.0"?><Document xmlns="urn:iso:std:iso:20022:tech:xsd:camt.053.001.02"><BkToCstmrStmt><Stmt>
<Id>${name}</Id><Acct><Id><IBAN>DE02120300000000202051</IBAN></Id></Acct>${balance('OPBD', '0.00')}${balance('CLBD', '40.00')}
<Ntry>${amount('40.00')}<Sts>BOOK</Sts><BookgDt><Dt>${day}</Dt></BookgDt><AcctSvcrRef>sale-7</AcctSvcrRef>
<BkTxCd><Prtry><Cd>NTRF</Cd></Prtry></BkTxCd></Ntry></Stmt></BkToCstmrStmt></Document>`,
  );
}

const PAYMENTS = [
  step('webhooks.md#Webhooks', /shop/, {
    values: { 'hooks.shop.example …': '127.0.0.1 --dev', 'https://hooks.shop.example': '$RECEIVER' },
  }),
  step('api-grpc.md#The gRPC API', /"result": "ok".*"posted": "0.50"/s),
  step('api-grpc.md#The ledger', /"result": "ok".*"result": "ok"/s),
  step('api-grpc.md#The log', /"offset".*"record".*"record"/s, {
    // The last call waits for more records until it is interrupted.
    before: `grpcurl() { grep -m1 -E '"(offset|record)"' <(command grpcurl "$@" 2>&1); }`,
  }),
  step('api-http.md#Events', /0\.50.*\n.*order-1/, {
    before: 'curl() { grep -m1 ^data: <(command curl -s "$@" 2>&1); }',
  }),
  step('cli.md#The `ledger` command', /posted +3\.00/),
  step('errors.md#What to do', /pending_transfer_not_found.*status 1\n(?!.*status \d)/s, { before: SHOW_STATUS }),
  step('bulk-import.md#Bulk import', /ok +2\ninsufficient_funds +1\n.*transfers\.csv\.refused/s, {
    before: SHOW_STATUS,
  }),
  step('bulk-import.md#Exports of other systems', /ok +1\n/, {
    before: `ledger account open shop:Oslo --ledger USD\n${file('orders.csv', 'Order,CustomerId,City,Status,Amount,Coupon\no-1,u17,Oslo,paid,2.00,7\no-2,u17,Oslo,open,3.00,7')}`,
  }),
  step('history.md#Past balances, statements and lists', /order-1/, {
    before: `curl -s -d '{"advance_ms": 259200000}' http://localhost:8000/api/v1/dev/clock`,
    values: { '--at 41': '--at 5', '2024-05-01': day(-1), '2024-06-01': day(2) },
    after: 'cat u17.csv',
  }),
  step('projection.md#`ledger sql`', /u42/),
  step('proofs.md#Proofs', /invoice-1/),
  step('proofs.md#Prove that history has not changed', /\d/),
  step('proofs.md#Public witnesses', /^— /m, { after: 'cat checkpoint.txt' }),
  step('webhooks.md#Keep up with many payments', /^whsec_/, { values: { 'https://hooks.shop.example': '$RECEIVER' } }),
  step('webhooks.md#Change or delete a webhook', /shop/, { values: { 'https://new.shop.example': '$RECEIVER/new' } }),
  step('webhooks.md#Retries', /shop/, { values: { '1200': '2' } }),
  step('audit.md#The audit', /\w/),
  step('testing.md#The clock', /\{.*\{.*(2050-03-01|25297884)/s),
];

const BOOKS = [
  step('accounting.md#Ending a year', /0\.00/, {
    newNode: 'original',
    before: `ledger create-ledger EUR\nledger account open unsorted --ledger EUR\n${save('chart.yaml', 'accounting.md', 'ledger: EUR')}ledger chart set chart.yaml`,
  }),
  step('reconciliation.md#Reconciliation', /40\.00/, {
    before: `ledger account open bank:eur --ledger EUR
${file('sales.csv', 'id,from,to,amount,ledger,effective_time\nsale-7,bank:eur,sellers:7:payable,40,EUR,2026-11-10T12:00:00Z')}
ledger import sales.csv\n${camt('november.xml', '2026-11-10')}`,
  }),
  step('accounting.md#Accounting', /40\.00/),
  step('accounting.md#The seal', /40\.00/),
  step('reports.md#Exporting a journal', /40\.00/, { after: 'hledger -f books.journal balance' }),
  step('exporting.md#Export', /sale-7/, { after: 'cat transfers.csv' }),
  step('exporting.md#Copy to another cluster', /posted +40\.00/, {
    newNode: 'copy',
    before: 'ledger create-ledger EUR',
    after: 'ledger balance sellers:7:payable',
  }),
];

const BANK_FILES = [
  step('importing-bank-files.md#Importing bank files', /bank:checking +1000\.00 +400\.00 +850\.00 +850\.00/, {
    newNode: 'first',
  }),
  step('importing-bank-files.md#CAMT.053, MT940 and OFX', /25\.00.*40\.00/s, {
    newNode: 'second',
    before: `ledger create-ledger EUR --auto-open --min-balance none
${camt('may.xml', '2026-05-21')}
${file('may.sta', ':20:MAY\n:25:4711\n:28C:5\n:60F:C260501EUR0,00\n:61:2605040504C25,00NTRFNONREF//B1\n:86:Wages\n:62F:C260531EUR25,00')}`,
  }),
];

const FLOWS = [step('streams.md#Streams', /paid.*billing/s), step('streams.md#Retention', /clicks/)];

const ERASURE = 'personal-data.md#If personal data has got into a label';
const EMAIL = '--label email=someone@example.org';
const ORDER = 'send 5 --id order-1 --from wallets:w81 --to shop=remaining';
const DECLINED = 'transfer shop wallets:w81 9 --id declined-1';
const PERSONAL_DATA = [
  step(ERASURE, /wallets:w81.*order-1.*refund-1/s, {
    newNode: 'original',
    before: `${SHOW_STATUS}
ledger shell > /dev/null <<'END'
account open wallets:w81 --ledger USD --min-balance none ${EMAIL}
account open shop --ledger USD --min-balance 0
${ORDER} ${EMAIL}
transfer wallets:w81 shop 2 --id order-2 ${EMAIL}
reverse order-2 --id refund-1
label order-2 --delete email
${DECLINED} ${EMAIL}
END`,
  }),
  step(`${ERASURE} 2`, /^accounts.csv$/m, { after: 'ls *.csv' }),
  step(`${ERASURE} 3`, /^found in hidden.csv, line 2\nfound in hidden.csv, line 3\nstatus 1$/m, {
    before: `node() { command node "$@" || echo "status $?"; }
${file('hidden.csv', `id,metadata,labels\na,${btoa('paid by Someone@example.org')},\nb,,"{""k"":""someone\\u0040example.org""}"\nc,${btoa('other')},`)}`,
    after: 'unset -f node',
    values: { 'used-ids.csv': 'used-ids.csv hidden.csv' },
  }),
  step(`${ERASURE} 3`, /^not found$/m),
  step(
    'exporting.md#Copy to another cluster',
    /posted +5\.00.*exists_with_different_transfers.*exists_with_different_debit_account.*^found in original$/ms,
    {
      newNode: 'copy',
      values: { 'ledger chart': ': chart', 'ledger period close': ': period close' },
      after: `${SHOW_STATUS}\nledger balance shop\nledger ${ORDER}
ledger transfer wallets:w81 shop 4\nledger ${DECLINED}
echo found in $(grep -rlF someone@example.org data | cut -d/ -f2 | sort -u)`,
    },
  ),
];

const SECURITY = [
  step('security.md#Set up', /server-tls-cert-file/),
  step('security.md#Set up 2', /node-1/, {
    usesCertificates: true,
    before: 'ledger-node --bootstrap --node-name node-1\ncp -p certs/clients/root/* .',
  }),
  step('deployment.md#systemd 2', /node-1/),
  step('cli.md#Named clusters', /node-1/, {
    before: 'unset LEDGER_ADDR LEDGER_CA_FILE LEDGER_CERT_FILE LEDGER_KEY_FILE',
    values: { '10.0.0.2': '10.0.0.1' },
  }),
  step('security.md#Access keys', /\S{32}/, { after: 'cat shop.key' }),
  step('security.md#Permissions', /till/, {
    before: save('policy.csv', 'security.md', '# subject, object'),
    after: 'ledger policy get',
  }),
];

const NODES = [
  step(
    'partitions.md#Divide a ledger',
    /4 partitions, of which each sums to zero[^]*rows of each partition: (\d+, ){3}\d+ \(in the backup: 1\)/,
    {
      before: `mkdir archive\nledger-node --bootstrap --node-name node-1 --archive-url "file://$PWD/archive"
ledger create-ledger EUR --auto-open --min-balance none\nledger transfer u17 u42 5 --ledger EUR --id order-1`,
    },
  ),
  step('offline.md#verify', /\d/, { stopsNodes: true }),
  step('offline.md#dump', /order-1/, { values: { '2063': '1' } }),
  // The nodes of these sessions run without a projection, so the embedded Postgres has no folder yet.
  step('offline.md#rebuild-projection', /\w/, { before: 'mkdir -p data/node-1/projection' }),
  step('archive.md#Expire old snapshots', /snapshot/, { before: 'ARCHIVE=file://$PWD/archive' }),
  step('configuration.md#Configuration of `ledger-node`', /node-1/, { ...NEW_CLUSTER, after: 'ledger members' }),
  step('limits.md#Size limits and quotas', /voter/, { ...NEW_CLUSTER, after: 'ledger members' }),
  step('partitions.md#A model that scales', /^0 /m, { ...NEW_CLUSTER, after: 'ledger partition list' }),
  step('partitions.md#Three nodes for each partition', /^0 /m, NEW_CLUSTER),
  step('partitions.md#Keep related accounts together', /^0 /m, { ...NEW_CLUSTER, after: 'ledger partition list' }),
  // The tests run after `npm ci`, which would replace the packages that they are using.
  step('getting-started.md#Getting started', /voter/, {
    ...NEW_CLUSTER,
    values: { 'npm ci': ':' },
    after: 'ledger members',
  }),
];

const INSTALLATION = [
  step('cli.md#Shell completion', /ledger/, {
    before: `mkdir -p .local/share/bash-completion/completions .config/fish/completions
HOME=$PWD zsh -e <<'END'\nautoload compinit && compinit -u`,
    after: `END\nsource .local/share/bash-completion/completions/ledger\ncomplete -p ledger`,
  }),
  step('testing.md#Testing your application', /\d+\.\d+\.\d+/, {
    before: 'export npm_config_prefix=$PWD/usr npm_config_ignore_scripts=true\ncd "$CHECKOUT"',
    values: { 'npm ci': ':' },
    after: '"$npm_config_prefix/bin/ledger-node" --version',
  }),
];

export const SESSIONS: readonly Session[] = [
  { title: 'payments', programs: ['curl', 'grpcurl'], hasPostgres: true, repeatsCommands: true, steps: PAYMENTS },
  { title: 'books', programs: ['hledger'], repeatsCommands: true, steps: BOOKS },
  {
    title: 'bank-files-and-flows',
    programs: ['curl', 'hledger'],
    repeatsCommands: true,
    steps: [...BANK_FILES, ...FLOWS],
  },
  { title: 'personal-data', repeatsCommands: true, steps: PERSONAL_DATA },
  { title: 'security', steps: SECURITY },
  { title: 'nodes', repeatsCommands: true, steps: NODES },
  { title: 'installation', programs: ['zsh'], steps: INSTALLATION },
];
