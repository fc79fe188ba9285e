/** Creates the Secret with the certificates of a release, as docs/kubernetes.md describes. */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runProgram } from '../../support/run-program';
import { DOMAIN, NAMESPACE, RELEASE } from './chart';
import { CHECKOUT } from './platform';
import type { Secrets } from './pod';

/** The content of `ca.crt`, `client.crt` and `client.key`. */
export type ClientFiles = Readonly<Record<string, string>>;

export interface ChartCertificates {
  /** The value that makes the chart use the Secret. */
  readonly value: string;
  readonly secrets: Secrets;
  /** The files of `root`. */
  readonly client: ClientFiles;
  readonly prometheus: ClientFiles;
  readonly reader: ClientFiles;
}

export async function chartCertificates(replicas = 3): Promise<ChartCertificates> {
  const name = `${RELEASE}-ledger-node`;
  const pods = Array.from({ length: replicas }, (_, ordinal) => `${name}-${ordinal}`);
  const folder = mkdtempSync(join(tmpdir(), 'ledger-certificates-'));
  const certs = (...args: string[]): Promise<string> =>
    runProgram(process.execPath, [join(CHECKOUT, 'dist/cli/ledger-node.js'), 'certs', ...args, '--dir', folder], {
      cwd: folder,
    });
  const filesIn = (path: string, prefix = ''): [string, string][] =>
    readdirSync(join(folder, path)).map((file) => [prefix + file, readFileSync(join(folder, path, file), 'utf8')]);
  try {
    await certs('node', ...pods.map((pod) => `${pod}=${pod}.${name}-peers.${DOMAIN},${name}.${NAMESPACE}`));
    await certs('client', 'root', 'prometheus', 'reader');
    return {
      value: 'tls.secret=certificates',
      secrets: { certificates: Object.fromEntries(pods.flatMap((pod) => filesIn(join('nodes', pod), `${pod}.`))) },
      client: Object.fromEntries(filesIn(join('clients', 'root'))),
      prometheus: Object.fromEntries(filesIn(join('clients', 'prometheus'))),
      reader: Object.fromEntries(filesIn(join('clients', 'reader'))),
    };
  } finally {
    rmSync(folder, { recursive: true });
  }
}
