import { appendFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Client } from 'pg';
import { PostgresDatabase } from '../../src/projection/postgres/postgres-database';
import { start, type TestPostgres } from '../support/postgres';

const MINUTES = 600_000;
const CERTIFICATES = join(__dirname, 'certificates');
const AUTHORITY = join(CERTIFICATES, 'authority.pem');
const [CERTIFICATE, KEY] = [join(CERTIFICATES, 'localhost.pem'), join(CERTIFICATES, 'localhost.key')];

/** The host name and the IP address of the same server. */
const [NAME, ADDRESS] = ['localhost', '127.0.0.1'];

async function connected<T>(url: string, ask: (database: PostgresDatabase) => Promise<T>): Promise<T> {
  const database = await PostgresDatabase.connect(url);
  try {
    return await ask(database);
  } finally {
    await database.close();
  }
}

async function asAdministrator(url: string, ...statements: string[]): Promise<string> {
  const client = new Client({ connectionString: url });
  await client.connect();
  try {
    for (const statement of statements) await client.query(statement);
    return (await client.query<{ data_directory: string }>('SHOW data_directory')).rows[0]?.data_directory ?? '';
  } finally {
    await client.end();
  }
}

describe('a connection to Postgres', () => {
  let server: TestPostgres;

  beforeAll(async () => {
    server = await start();
  }, MINUTES);

  afterAll(() => server.stop(), MINUTES);

  function urlOf(host: string, query: string): string {
    const url = new URL(`?${query}`, server.url);
    url.hostname = host;
    return url.href;
  }

  /** @returns whether the connection is encrypted, and the client identity that the server sees */
  const encryption = (host: string, query: string) =>
    connected(urlOf(host, query), async (database) => {
      const { rows } = await database.query(
        'SELECT ssl::text, client_dn FROM pg_stat_ssl WHERE pid = pg_backend_pid()',
      );
      return [rows[0]?.['ssl'], rows[0]?.['client_dn']];
    });

  test.each(['allow', 'prefer'])(
    'with sslmode=%s fails with the cause alone if the server has no TLS',
    async (mode) => {
      await expect(PostgresDatabase.connect(new URL(`/missing?sslmode=${mode}`, server.url).href)).rejects.toThrow(
        /^Postgres cannot be reached: database "missing" does not exist\.$/,
      );
    },
  );

  test(
    'is encrypted and verified according to sslmode',
    async () => {
      expect(await encryption(ADDRESS, 'sslmode=prefer')).toEqual(['false', null]);
      await expect(encryption(ADDRESS, 'sslmode=require')).rejects.toThrow('does not support SSL');
      // The server writes the files itself, because it may run as another user and checks the permissions of its key.
      const write = (from: string, to: string) =>
        `COPY (SELECT unnest(string_to_array('${readFileSync(from, 'utf8').trim()}', E'\\n'))) TO PROGRAM 'umask 077; cat > ${to}'`;
      const settings = { ssl: 'on', ssl_cert_file: 'a.pem', ssl_key_file: 'a.key', ssl_ca_file: 'ca.pem' };
      await asAdministrator(
        server.url,
        write(CERTIFICATE, 'a.pem'),
        write(KEY, 'a.key'),
        write(AUTHORITY, 'ca.pem'),
        ...Object.entries(settings).map(([name, value]) => `ALTER SYSTEM SET ${name} = '${value}'`),
      );
      await server.restart();
      for (const mode of ['disable', 'allow'])
        expect(await encryption(ADDRESS, `sslmode=${mode}`)).toEqual(['false', null]);
      for (const mode of ['prefer', 'require'])
        expect(await encryption(ADDRESS, `sslmode=${mode}`)).toEqual(['true', null]);
      const verified = `sslrootcert=${AUTHORITY}`;
      expect(await encryption(ADDRESS, `sslmode=verify-ca&${verified}`)).toEqual(['true', null]);
      expect(await encryption(NAME, `sslmode=verify-full&${verified}`)).toEqual(['true', null]);
      await expect(encryption(ADDRESS, `sslmode=verify-full&${verified}`)).rejects.toThrow(
        "does not match certificate's",
      );
      // The certificate is not signed by a CA that Node.js trusts.
      await expect(encryption(NAME, 'sslmode=verify-full')).rejects.toThrow('certificate');
      await expect(encryption(NAME, 'sslmode=verify-ca')).rejects.toThrow('certificate');
      const own = `sslcert=${CERTIFICATE}&sslkey=${KEY}`;
      expect(await encryption(NAME, `${verified}&${own}`)).toEqual(['true', '/CN=localhost']);
    },
    MINUTES,
  );

  test(
    'goes to the first host that takes writes',
    async () => {
      const standby = await start();
      const { port } = new URL(server.url);
      try {
        const folder = await asAdministrator(standby.url);
        await standby.shutDown();
        appendFileSync(join(folder, 'standby.signal'), '');
        await standby.restart();
        const portOfStandby = new URL(standby.url).port;
        const hosts = (...ports: string[]) =>
          `postgres://postgres@${ports.map((each) => `127.0.0.1:${each}`).join(',')}/postgres`;
        const reached = (url: string) =>
          connected(url, async (database) => (await database.query('SHOW port')).rows[0]?.['port']);
        // Nothing listens on port 1.
        expect(await reached(hosts('1', portOfStandby, port))).toBe(port);
        expect(await reached(hosts('1', portOfStandby))).toBe(portOfStandby);
        await expect(reached(hosts('1', '2'))).rejects.toThrow(
          /127.0.0.1:1: .*ECONNREFUSED.*; 127.0.0.1:2: .*ECONNREFUSED/,
        );
      } finally {
        await standby.stop();
      }
    },
    MINUTES,
  );
});
