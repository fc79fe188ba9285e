import { randomBytes, X509Certificate } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, readFile, rename, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { Authority, type KeyPair } from './authority';

const AUTHORITY_DAYS = 3_650;
const GOSSIP_KEY_BYTES = 32;
/** Every server certificate includes these names, so that a node can be reached from its own machine. */
const LOOPBACK_HOSTS = ['localhost', '127.0.0.1', '::1'];

export interface NodeFiles {
  readonly folder: string;
  /** File paths, keyed by the name of the flag that takes each path. The names have no leading dashes. */
  readonly flags: Readonly<Record<string, string>>;
}

export interface ClientFiles {
  readonly folder: string;
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

/**
 * A folder with the certificate authorities of one cluster and the certificates that they have issued. Clients and
 * nodes have separate authorities, so that a client's key cannot authenticate a node. The files that one machine needs
 * are in a subfolder that can be copied to that machine.
 */
export class CertificateFolder {
  private constructor(
    private readonly path: string,
    private readonly clientAuthority: Authority,
    private readonly peerAuthority: Authority,
  ) {}

  /** Creates the folder and its certificate authorities if they do not exist yet. */
  static async open(path: string): Promise<CertificateFolder> {
    await mkdir(path, { recursive: true, mode: 0o700 });
    const gossipKeyPath = join(path, 'gossip.key');
    if (!existsSync(gossipKeyPath)) await save(gossipKeyPath, `${randomBytes(GOSSIP_KEY_BYTES).toString('base64')}\n`);
    const clientAuthority = await loadOrCreateAuthority(join(path, 'ca'), 'ledger-node clients and servers');
    return new CertificateFolder(
      path,
      clientAuthority,
      await loadOrCreateAuthority(join(path, 'peer-ca'), 'ledger-node peers'),
    );
  }

  /**
   * Creates or replaces the certificates of a node. `hosts` are the names and addresses, besides loopback, by which
   * clients reach the node. If `hosts` is empty, the hosts of the node's previous certificate are kept.
   */
  async addNode(name: string, hosts: readonly string[], days: number): Promise<NodeFiles> {
    const folder = join(this.path, 'nodes', name);
    await mkdir(folder, { recursive: true, mode: 0o700 });
    const pathOf = (fileName: string): string => join(folder, fileName);
    const certificateHosts = hosts.length > 0 ? hosts : await hostsOf(pathOf('server.crt'));
    const names = [...new Set([name, ...LOOPBACK_HOSTS, ...certificateHosts])];
    const serverKeyPair = await this.clientAuthority.issue({
      commonName: name,
      uses: ['serverAuth'],
      hosts: names,
      days,
    });
    const peerKeyPair = await this.peerAuthority.issue({
      commonName: name,
      uses: ['serverAuth', 'clientAuth'],
      hosts: [name],
      days,
    });
    await savePair(pathOf('server'), serverKeyPair);
    await savePair(pathOf('peer'), peerKeyPair);
    await save(pathOf('ca.crt'), this.clientAuthority.pair.cert);
    await save(pathOf('peer-ca.crt'), this.peerAuthority.pair.cert);
    await save(pathOf('gossip.key'), await readFile(join(this.path, 'gossip.key'), 'utf8'));
    return {
      folder,
      flags: {
        'server-tls-cert-file': pathOf('server.crt'),
        'server-tls-key-file': pathOf('server.key'),
        'server-tls-ca-file': pathOf('ca.crt'),
        'peer-tls-cert-file': pathOf('peer.crt'),
        'peer-tls-key-file': pathOf('peer.key'),
        'peer-tls-ca-file': pathOf('peer-ca.crt'),
        'encrypt-key-file': pathOf('gossip.key'),
      },
    };
  }

  /** Creates or replaces the certificate of a client. */
  async addClient(name: string, days: number): Promise<ClientFiles> {
    const folder = join(this.path, 'clients', name);
    await mkdir(folder, { recursive: true, mode: 0o700 });
    await savePair(
      join(folder, 'client'),
      await this.clientAuthority.issue({ commonName: name, uses: ['clientAuth'], days }),
    );
    await save(join(folder, 'ca.crt'), this.clientAuthority.pair.cert);
    return {
      folder,
      ca: join(folder, 'ca.crt'),
      cert: join(folder, 'client.crt'),
      key: join(folder, 'client.key'),
    };
  }
}

async function loadOrCreateAuthority(path: string, name: string): Promise<Authority> {
  if (existsSync(`${path}.crt`)) {
    return Authority.load({ cert: await readFile(`${path}.crt`, 'utf8'), key: await readFile(`${path}.key`, 'utf8') });
  }
  if (existsSync(`${path}.key`)) {
    const advice = `Copy ${basename(path)}.crt back from a node's folder, or move the key away to begin a new authority.`;
    throw new Error(`${path}.crt is missing, and a new authority would overwrite ${path}.key. ${advice}`);
  }
  const newAuthority = await Authority.create(name, AUTHORITY_DAYS);
  await savePair(path, newAuthority.pair);
  return newAuthority;
}

/**
 * Saves a certificate and its key. The key is written first, so that a process that sees the new certificate also finds
 * the new key.
 */
async function savePair(path: string, { cert, key }: KeyPair): Promise<void> {
  await save(`${path}.key`, key);
  await save(`${path}.crt`, cert);
}

/** Writes a file atomically, readable only by its owner. */
async function save(path: string, content: string): Promise<void> {
  await writeFile(`${path}.new`, content, { mode: 0o600, flush: true });
  await rename(`${path}.new`, path);
}

async function hostsOf(certificate: string): Promise<string[]> {
  if (!existsSync(certificate)) return [];
  const names = new X509Certificate(await readFile(certificate)).subjectAltName ?? '';
  return names.split(', ').map((name) => name.replace(/^(DNS|IP Address):/, ''));
}
