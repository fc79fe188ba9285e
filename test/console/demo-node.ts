import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { freePorts } from '../../src/bench/free-ports';

const PROGRAM = join(__dirname, '..', '..', 'dist', 'cli', 'ledger-node.js');

/** Runs `ledger-node --dev --demo` on free ports, and resolves once it reports that its data is ready. */
export async function startDemo(): Promise<{ url: string; rpc: string; statement: string; stop: () => Promise<void> }> {
  const [rpc, gossip, http] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`) as [string, string, string];
  const flags = ['--dev', '--demo', '--rpc-addr', rpc, '--bind-addr', gossip, '--http-addr', http];
  const node = spawn(process.execPath, [PROGRAM, ...flags], { stdio: ['ignore', 'pipe', 'pipe'] });
  let output = '';
  await new Promise<void>((resolve, reject) => {
    node.once('exit', () => reject(new Error(`The node has ended:\n${output}`)));
    for (const stream of [node.stdout, node.stderr]) {
      stream.on('data', (part) => (output += part).includes('the demo data is ready') && resolve());
    }
  });
  const stop = async (): Promise<void> => {
    if (node.kill('SIGTERM')) await once(node, 'exit');
  };
  return { url: `http://${http}/`, rpc, statement: /"statement":"(.*?)"/.exec(output)![1]!, stop };
}
