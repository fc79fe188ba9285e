import { closeSync, writeSync } from 'node:fs';
import { parseArgs } from 'node:util';
import type * as AuditModule from '../../src/audit/audit';
import { type ExitStatus, NodeProcess, type NodeRun, PROGRAM_PATH } from '../../src/bench/node-process';
import type * as Failure from '../../src/cli/failure';
import type * as Errors from '../../src/errors/node-error';
import type * as Config from '../../src/node/config/node-config';
import type * as OptionTable from '../../src/node/config/option-table';
import type * as Sources from '../../src/node/config/sources';
import type * as EventLog from '../../src/node/event-log';
import type * as NodeModule from '../../src/node/ledger-node';
import type * as Run from '../../src/node/run-until-stopped';
import { auditNode, type Findings } from './audit-node.cjs';
import { built } from './built-module';
import { askProcess } from './final-audit';
import { forkInProcess } from './projection-in-process';

const NOT_RUNNING: Findings = { differences: [], unchecked: ['everything: The node is not running.'] };

function configOf(args: readonly string[]): Config.NodeConfig {
  const { OPTIONS } = built<typeof OptionTable>('node/config/option-table');
  const types = OPTIONS.map(({ name, kind }) => [name, { type: kind === 'switch' ? 'boolean' : 'string' }] as const);
  const { values } = parseArgs({
    args: [...args],
    options: { ...Object.fromEntries(types), 'config-file': { type: 'string' } },
  });
  const { 'config-file': file, ...flags } = values;
  const options = built<typeof Sources>('node/config/sources').mergeSources(flags, {}, file);
  return built<typeof Config>('node/config/node-config').nodeConfig(options, false);
}

function needsProcess(what: string): Error {
  return new Error(`A node in the test's process has no ${what}. Use NodeProcess, or list the node in "processes".`);
}

/** Does what `ledger-node` does with these arguments, apart from the settings that apply to a whole process. */
export class RunInProcess implements NodeRun {
  readonly ended: Promise<ExitStatus>;
  node: NodeModule.LedgerNode | undefined;
  private onSignal: ((signal: NodeJS.Signals) => void) | undefined;
  private hasEnded = false;

  constructor(
    args: readonly string[],
    private readonly output: number,
  ) {
    this.ended = this.run(args).then((code) => ({ code, signal: null }));
  }

  get pid(): never {
    throw needsProcess('pid');
  }

  kill(signal: NodeJS.Signals): void {
    if (signal !== 'SIGTERM' && signal !== 'SIGINT') throw needsProcess(signal);
    this.onSignal?.(signal);
  }

  async audit(): Promise<Findings> {
    if (!this.node) return NOT_RUNNING;
    const { Audit } = built<typeof AuditModule>('audit/audit');
    const { NodeError } = built<typeof Errors>('errors/node-error');
    return auditNode(this.node, { Audit, NodeError });
  }

  private write(line: string): void {
    // The descriptor may already belong to another file.
    if (!this.hasEnded) writeSync(this.output, line);
  }

  private async run(args: readonly string[]): Promise<number> {
    try {
      return await this.runNode(configOf(args));
    } catch (error) {
      const { line, exitCode } = built<typeof Failure>('cli/failure').failureOf(error);
      this.write(`ledger-node: ${line}\n`);
      return exitCode;
    } finally {
      if (this.node?.isStopping === false) await this.node.stop();
      this.hasEnded = true;
      closeSync(this.output);
    }
  }

  private runNode(config: Config.NodeConfig): Promise<number> {
    const log = built<typeof EventLog>('node/event-log').loggerTo({ write: (line) => this.write(line) }, config);
    const { LedgerNode } = built<typeof NodeModule>('node/ledger-node');
    const { runUntilStopped } = built<typeof Run>('node/run-until-stopped');
    return new Promise((exit, reject) => {
      const fatal = (error: unknown): void => {
        log.fatal({ err: error }, 'this node cannot go on and ends');
        exit(1);
      };
      // The embedded Postgres keeps its process, because its statements block their thread.
      const forkProjection = config.database.kind === 'postgres' ? forkInProcess : undefined;
      this.node = new LedgerNode(config, log, fatal, { environment: process.env, forkProjection });
      const host: Run.NodeHost = { onStopSignal: (listener) => (this.onSignal = listener), exit };
      runUntilStopped(this.node, log, host).then(exit, reject);
    });
  }
}

/**
 * A `NodeProcess` whose node runs in the test's own process, which saves its start and its warm-up. It cannot be killed
 * or suspended, and it stands still while the test blocks, as in `spawnSync`.
 */
export class NodeInProcess extends NodeProcess {
  /** Set this for just the starts that the test ends with a kill. A change takes effect at the next start. */
  getsProcess = false;
  private run: RunInProcess | undefined;

  protected override launch(args: readonly string[], output: number): NodeRun {
    this.run = undefined;
    if (this.getsProcess) return super.launch(args, output);
    if (this.program !== PROGRAM_PATH) throw needsProcess('other program');
    if (args.includes('--dev')) throw needsProcess('--dev, which moves the clock of a whole process');
    return (this.run = new RunInProcess(args, output));
  }

  /** SIGINT skips the drain period. */
  override async discard(): Promise<void> {
    if (!this.run) return super.discard();
    this.run.kill('SIGINT');
    await this.exitPromise;
  }

  async audit(): Promise<Findings> {
    return this.run?.audit() ?? askProcess(this);
  }
}
