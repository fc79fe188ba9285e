import { isIP } from 'node:net';
import type { Command } from 'commander';
import { stringify } from 'yaml';
import { reasonOf } from '../../platform/error-text';
import { StartupError } from '../../platform/startup-error';
import { type CertificateFolder } from '../../security/certificate-folder';
import { Printer } from './printer';

interface CertsOptions {
  readonly dir: string;
  readonly days: string;
  readonly json: boolean;
}

/**
 * Matches a node's name, optionally followed by `=` and its hosts. Names are restricted because they become directory
 * names, and because a certificate's common name is limited to 64 characters.
 */
const NODE_ARGUMENT_PATTERN = /^([A-Za-z0-9][A-Za-z0-9._-]{0,62})(?:=(.+))?$/;
const CLIENT_NAME_PATTERN = /^[A-Za-z0-9][A-Za-z0-9@._-]{0,63}$/;
const HOST_NAME_PATTERN = /^(\*\.)?[A-Za-z0-9_][A-Za-z0-9._-]*$/;
const MAX_DAYS = 3_650;
/** Keeps each setting on one line, and quotes names such as `no` so that YAML 1.1 parsers also read them as strings. */
const YAML_STYLE = { lineWidth: 0, blockQuote: false, doubleQuotedAsJSON: true, compat: 'yaml-1.1' } as const;

export function addCertsCommand(program: Command): void {
  const certs = program
    .command('certs')
    .description('create certificates for a small cluster, or renew them before they expire');
  addCertsSubcommand(certs, 'node', '<NAME[=HOST,...]...>')
    .description(
      'create the certificates and keys for nodes, one folder per node. HOST is a name or address that clients use to reach the node',
    )
    .action((nodes: string[], options: CertsOptions) => makeNodeCertificates(nodes, options));
  addCertsSubcommand(certs, 'client', '<NAME...>')
    .description('create client certificates for people and services; the policy grants permissions to NAME')
    .action((clients: string[], options: CertsOptions) => makeClientCertificates(clients, options));
}

function addCertsSubcommand(certs: Command, kind: string, names: string): Command {
  return certs
    .command(kind)
    .argument(names)
    .option('--dir <DIR>', 'directory for the CAs and certificates', 'certs')
    .option('--days <N>', 'number of days that the certificates are valid', '365')
    .option('--json', 'print one JSON document per line', false);
}

async function makeNodeCertificates(nodes: readonly string[], options: CertsOptions): Promise<void> {
  const requestedNodes = nodes.map((text) => {
    const [, name, hosts = ''] = NODE_ARGUMENT_PATTERN.exec(text) ?? [];
    const list = hosts.split(',').filter((host) => host !== '');
    if (name === undefined || !list.every((host) => isIP(host) !== 0 || HOST_NAME_PATTERN.test(host))) {
      throw new StartupError(
        `"${text}" is not a node: write its name and hosts without ports, such as node-1=10.0.0.1`,
        2,
      );
    }
    return { name, hosts: list };
  });
  const days = daysOf(options.days);
  const printer = new Printer(options);
  const folder = await open(options.dir);
  for (const [index, { name, hosts }] of requestedNodes.entries()) {
    const { flags, folder: path } = await folder.addNode(name, hosts, days);
    const settings = stringify({ 'node-name': name, ...flags }, YAML_STYLE).trimEnd();
    // Each node has its own configuration file, so each gets a separate YAML document.
    printer.print({ type: 'node', name, folder: path, flags }, index === 0 ? settings : `---\n${settings}`);
  }
}

async function makeClientCertificates(clients: readonly string[], options: CertsOptions): Promise<void> {
  const invalidName = clients.find((name) => !CLIENT_NAME_PATTERN.test(name));
  if (invalidName !== undefined) {
    throw new StartupError(
      `"${invalidName}" is not a name of a client: write 1 to 64 letters, digits, ".", "_", "-" or "@"`,
      2,
    );
  }
  const days = daysOf(options.days);
  const printer = new Printer(options);
  const folder = await open(options.dir);
  for (const name of clients) {
    const { ca, cert, folder: path, key } = await folder.addClient(name, days);
    const line = `ledger --ca ${quoteForShell(ca)} --cert ${quoteForShell(cert)} --key ${quoteForShell(key)} status`;
    printer.print({ type: 'client', name, folder: path, ca, cert, key }, line);
  }
}

/** Quotes a path for a POSIX shell if necessary. */
function quoteForShell(path: string): string {
  return /^[\w@%+=:,./-]+$/.test(path) ? path : `'${path.replaceAll("'", `'\\''`)}'`;
}

function daysOf(text: string): number {
  const days = /^\d{1,4}$/.test(text) ? Number(text) : 0;
  if (days >= 1 && days <= MAX_DAYS) return days;
  throw new StartupError(`--days: "${text}" is not a number of days from 1 to ${MAX_DAYS}`, 2);
}

async function open(path: string): Promise<CertificateFolder> {
  // Loaded lazily, so that it does not slow down node startup.
  const { CertificateFolder } = await import('../../security/certificate-folder.js');
  try {
    return await CertificateFolder.open(path);
  } catch (error) {
    throw new StartupError(`--dir ${path} cannot be used: ${reasonOf(error)}`, 1);
  }
}
