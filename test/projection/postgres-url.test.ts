import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parsePostgresUrl, PostgresUrlError } from '../../src/projection/postgres/postgres-url';

const HERE = { host: 'h', port: 5432 };

function parse(url: string, environment: Record<string, string> = {}) {
  return parsePostgresUrl(url, { PGUSER: 'somebody', ...environment });
}

describe('the URL of a Postgres', () => {
  test.each([
    ['p#1', 'p#1'],
    ['a?b', 'a?b'],
    ['a@b:c', 'a@b:c'],
    ['50%off', '50%off'],
    ['%7', '%7'],
    ['a b[c]', 'a b[c]'],
    ['a%2Fb%40c%23d%25', 'a/b@c#d%'],
    ['Zo%C3%AB', 'Zoë'],
  ])('may have the password %s', (written, password) => {
    const { database, hosts, user, ...rest } = parse(`postgres://me:${written}@h/books?sslmode=disable`);
    expect({ database, hosts, user, password: rest.password }).toEqual({
      user: 'me',
      password,
      hosts: [HERE],
      database: 'books',
    });
  });

  test.each([
    ['postgres://me:a/b@h/books', 'write a "/" of the password as %2F'],
    ['postgres://me:1/b@h:1/books', 'write a "/" of the password as %2F'],
    ['postgres://h:pass/books', 'is not a port'],
    ['postgres://h:70000/books', 'is not a port'],
    ['postgres://[::zz]/books', 'is not an IPv6 address'],
    ['postgres://a,b,c/books?port=1,2', 'it has 3 hosts and 2 ports'],
    ['postgres://me:%ff@h/books', 'write "%" itself as %25'],
    ['postgres://h/books?sslmod=verify-full', '"sslmod" is not a parameter'],
    ['postgres://h/books?sslmode=strict', 'write one of disable, allow, prefer, require, verify-ca, verify-full'],
    ['postgres://h/books?sslmode=verify-full&sslrootcert=/nowhere/ca.pem', 'the file of sslrootcert cannot be read'],
    ['postgres://h/books?sslmode=require&sslrootcert=system', 'needs sslmode=verify-full'],
    ['postgres://h/books?sslcert=/nowhere/me.pem', 'sslcert and sslkey go together'],
    ['postgres://h/books?target_session_attrs=standby', 'write read-write, or leave it out'],
    ['postgres://h/books?client_encoding=latin1', '"client_encoding" is not a parameter, or a value of it'],
    ['postgres://h/books?gssencmode=require', '"gssencmode" is not a parameter, or a value of it'],
    ['postgres://h/books?connect_timeout=soon', 'connect_timeout is not a whole number of seconds'],
  ])('%s is refused with advice', (url, advice) => {
    expect(() => parse(url)).toThrow(PostgresUrlError);
    expect(() => parse(url)).toThrow(advice);
  });

  test('names several hosts, sockets and IPv6 addresses', () => {
    const hosts = (url: string) => parse(url).hosts.map(({ host, port }) => `${host} ${port}`);
    expect(hosts('postgres://a,b:6000,[::1]:7/books')).toEqual(['a 5432', 'b 6000', '::1 7']);
    expect(hosts('postgres://a,b/books?port=6000')).toEqual(['a 6000', 'b 6000']);
    expect(hosts('postgres:///books?host=/run/postgresql')).toEqual(['/run/postgresql 5432']);
    expect(hosts('postgres://me@/books?host=/cloudsql/a:b:c&port=6')).toEqual(['/cloudsql/a:b:c 6']);
    expect(hosts('postgres://%2Frun%2Fpostgresql/books')).toEqual(['/run/postgresql 5432']);
    expect(hosts('postgres://h?dbname=books')).toEqual(['h 5432']);
  });

  test('is completed by the variables of libpq', () => {
    const environment = { PGHOST: 'h', PGPORT: '6000', PGUSER: 'me', PGPASSWORD: 'p', PGSSLMODE: 'require' };
    const settings = parse('postgres:///books', environment);
    expect(settings).toMatchObject({
      hosts: [{ host: 'h', port: 6000 }],
      user: 'me',
      password: 'p',
      sslMode: 'require',
    });
    expect(parse('postgres://you:q@b:1/books?sslmode=disable', environment)).toMatchObject({
      hosts: [{ host: 'b', port: 1 }],
      user: 'you',
      password: 'q',
      sslMode: 'disable',
    });
    expect(parse('postgres://h').database).toBe('somebody');
  });

  test('accepts the forms that hosting providers and other drivers use', () => {
    const neon = parse('postgresql://me:p@a-pooler.b.example/books?sslmode=require&channel_binding=require');
    expect(neon).toMatchObject({ sslMode: 'require', requiresChannelBinding: true });
    const prisma =
      'postgres://me.ref:p@h:6543/books?pgbouncer=true&connection_limit=1&schema=public&connect_timeout=15';
    expect(parse(prisma)).toMatchObject({ user: 'me.ref', connectTimeout: 15_000, sslMode: undefined });
    expect(parse('postgres://h/books?ssl=true').sslMode).toBe('verify-full');
    expect(parse('postgres://h/books?sslmode=no-verify').sslMode).toBe('require');
  });

  test('verifies the certificate according to sslmode', () => {
    const folder = mkdtempSync(join(tmpdir(), 'ledger-certificate-'));
    const ca = join(folder, 'ca.pem');
    writeFileSync(ca, 'a certificate');
    const checks = (query: string) => {
      const { tls } = parse(`postgres://h/books?${query}`);
      return [tls.rejectUnauthorized === true && 'authority', tls.checkServerIdentity === undefined && 'name'];
    };
    expect(checks('sslmode=require')).toEqual([false, false]);
    expect(checks(`sslmode=require&sslrootcert=${ca}`)).toEqual(['authority', false]);
    expect(checks(`sslmode=verify-ca&sslrootcert=${ca}`)).toEqual(['authority', false]);
    // Public CAs issue certificates to anyone, so the host name must be checked as well.
    expect(checks('sslmode=verify-ca')).toEqual(['authority', 'name']);
    expect(checks('sslmode=verify-full')).toEqual(['authority', 'name']);
    expect(checks(`sslrootcert=${ca}`)).toEqual(['authority', 'name']);
    rmSync(folder, { recursive: true });
  });
});
