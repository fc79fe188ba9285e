/** The `sql` command: queries a node's projection. */
import { type Command } from 'commander';
import { collectRepeated, wholeNumberParser } from '../arguments';
import { addConsistencyOptions, type ConsistencyOptions, consistencyOf } from '../consistency';
import { csvLines } from '../output';
import { type Session } from '../session';
import { UsageError } from '../terminal';

const MAX_ROWS = 10_000;
const MAX_STATEMENT_BYTES = 1024 * 1024;

interface SqlArguments extends ConsistencyOptions {
  readonly csv: boolean;
  readonly maxRows?: number;
  readonly param?: readonly string[];
  readonly node?: string;
  readonly timeZone?: string;
}

export function addSqlCommand(program: Command, session: () => Session): void {
  addConsistencyOptions(program.command('sql'))
    .description('run a read-only SQL statement on the projection of a node; see docs/projection.md')
    .argument('[statement]', 'the statement (default, or "-": read it from stdin)')
    .option('--csv', 'the same as --output csv', false)
    .option(
      '--max-rows <n>',
      'print only the first rows (default: all rows, or an error)',
      wholeNumberParser('--max-rows', 1, MAX_ROWS),
    )
    .option('--param <value>', 'the value of $1; repeat it for $2, …', collectRepeated)
    .option(
      '--time-zone <name>',
      'zone in which dates and times are read and printed (default: $LEDGER_TIME_ZONE, or that of the ledgers)',
    )
    .option('--node <node>', 'name or address of the node (default: the first address in --addr)')
    .action((statement: string | undefined, options: SqlArguments) => sql(session(), statement ?? '-', options));
}

async function sql(session: Session, argument: string, options: SqlArguments): Promise<void> {
  const statement = argument === '-' ? await readAllStdin(session) : argument;
  const { maxRows = 0, node, param: parameters = [], token, ...withoutToken } = options;
  const { output, terminal } = session;
  const isCsv = options.csv || output.format === 'csv';
  const queryOptions = {
    maxRows,
    parameters,
    // A token alone is a further demand on a linearizable query, which checks that it belongs to this cluster.
    consistency: consistencyOf(options.consistency === 'linearizable' ? withoutToken : options),
    ...(token !== undefined && { token }),
    server: node ?? '',
    ...(options.timeZone && { timeZone: options.timeZone }),
    signal: terminal.signal,
  };
  // Users end statements with a semicolon, as database shells require, but the node expects a single statement with no
  // semicolon.
  const result = await session.whileWaiting('reading', (client) =>
    client.sql(statement.trim().replace(/;$/, ''), queryOptions),
  );
  const rows = result.rows.map((row) => row.map((value) => value ?? undefined));
  if (isCsv) for (const line of csvLines(result.columns, rows)) output.line(line);
  else output.list(result, result.columns, rows);
  if (result.truncated && !output.json) output.note(`There are more than these ${rows.length} rows.`);
}

async function readAllStdin({ terminal }: Session): Promise<string> {
  const pieces: Buffer[] = [];
  let bytes = 0;
  for await (const piece of terminal.stdin) {
    pieces.push(Buffer.from(piece as Uint8Array));
    bytes += (piece as Uint8Array).length;
    if (bytes > MAX_STATEMENT_BYTES) throw new UsageError(`sql: a statement has at most ${MAX_STATEMENT_BYTES} bytes`);
  }
  return Buffer.concat(pieces).toString('utf8');
}
