import { cpus, totalmem } from 'node:os';
import Table from 'cli-table3';
import { type DiskCeiling } from './ceilings/disk';
import { type GrpcCeiling } from './ceilings/grpc';
import { type SuiteStep } from '../src/bench/load/suite';

const ROW_BYTES = 64;

export interface ClusterRun {
  readonly nodes: number;
  readonly steps: readonly SuiteStep[];
}

export interface Report {
  readonly machine: {
    readonly cores: number;
    readonly model: string;
    readonly memoryGiB: number;
    readonly node: string;
  };
  readonly database: string;
  readonly secondsPerStep: number;
  readonly disk: DiskCeiling;
  readonly grpc: GrpcCeiling;
  readonly clusters: readonly ClusterRun[];
}

export function machine(): Report['machine'] {
  const [first] = cpus();
  return {
    cores: cpus().length,
    model: first?.model.trim() ?? 'unknown',
    memoryGiB: Math.round(totalmem() / 2 ** 30),
    node: process.version,
  };
}

export function machineText({ cores, model, memoryGiB, node }: Report['machine']): string {
  return `${cores} cores (${model}), ${memoryGiB} GiB, Node.js ${node}`;
}

/** Formats the report as tables, with the machine's limits next to the results. */
export function reportText(report: Report): string {
  const { disk, grpc, machine: host, database, secondsPerStep } = report;
  const ceilings = table(['ceiling of this machine', 'measured']);
  ceilings.push(['fdatasync after 4 KiB, pre-zeroed file', `${count(disk.syncsPerSecond)}/s`]);
  ceilings.push(['fdatasync after 1 MiB, pre-zeroed file', `${count(disk.megabytesPerSecond)} MB/s`]);
  ceilings.push(['gRPC unary calls of 128 B, 256 in flight', `${count(grpc.callsPerSecond)}/s`]);
  ceilings.push(['gRPC stream of 512 KiB messages', `${count(grpc.megabytesPerSecond)} MB/s`]);
  const results = table(HEAD);
  for (const run of report.clusters) for (const step of run.steps) results.push(resultRow(report, run.nodes, step));
  const projection = database === 'off' ? 'the projection (Postgres) off' : `the projection on (${database})`;
  return [
    `${machineText(host)}, shared by the client and the nodes; ${projection}.`,
    `Every write is durable on a majority before it is acknowledged. ${secondsPerStep} s per step.`,
    '',
    ceilings.toString(),
    '',
    results.toString(),
    '',
    'transfers-N: single transfers, N in flight; packed-N: batches of 8,190 packed transfers, N in flight; hot-N: the same, all from one account; random-ids-N: with ids that do not begin with their time; produce-N: records of 128 B.',
    'CPU: microseconds of processor time per transfer or record, for the client and for all nodes together.',
    'fsyncs and batches: on the leader. share: of the ceiling that limits this load most: fdatasync/s for one transfer at a time,',
    'unary calls/s for many at once, MB/s of 1 MiB appends for packed rows.',
  ].join('\n');
}

const HEAD = [
  'nodes',
  'load',
  'per second',
  'p50 ms',
  'p99 ms',
  'fsyncs/s',
  'batches/s',
  'items a batch',
  'CPU µs: client',
  'nodes',
  'share',
];

function resultRow(report: Report, nodes: number, step: SuiteStep): string[] {
  const { result, counters, name } = step;
  const perSecond = (counted: number | undefined): string =>
    counted === undefined ? '-' : count(counted / result.seconds);
  const perItem = (seconds: number | undefined): string =>
    seconds === undefined || result.items === 0 ? '-' : ((seconds * 1e6) / result.items).toFixed(1);
  const itemsPerBatch = counters && counters.batches > 0 ? (result.items / counters.batches).toFixed(1) : '-';
  return [
    String(nodes),
    name,
    count(result.perSecond),
    result.p50Ms.toFixed(2),
    result.p99Ms.toFixed(2),
    perSecond(counters?.fsyncs),
    perSecond(counters?.batches),
    itemsPerBatch,
    perItem(step.clientCpuSeconds),
    perItem(counters?.serverCpuSeconds),
    `${(shareOfCeiling(report, step) * 100).toFixed(0)} %`,
  ];
}

/** Returns the result as a fraction of the machine limit that constrains this load most. */
export function shareOfCeiling(report: Pick<Report, 'disk' | 'grpc'>, step: SuiteStep): number {
  const { perSecond } = step.result;
  if (/^(packed|hot|random-ids)-/.test(step.name))
    return (perSecond * ROW_BYTES) / 1e6 / report.disk.megabytesPerSecond;
  return perSecond / (step.inFlight === 1 ? report.disk.syncsPerSecond : report.grpc.callsPerSecond);
}

function table(head: string[]): InstanceType<typeof Table> {
  return new Table({
    head,
    style: { head: [], border: [] },
    colAligns: ['right', 'left', ...head.map(() => 'right' as const)],
  });
}

export function markdownRow(cells: readonly string[]): string {
  return `| ${cells.join(' | ')} |`;
}

export function count(value: number): string {
  return Math.round(value).toLocaleString('en');
}
