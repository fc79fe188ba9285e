import { chmodSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { clientSettings } from '../../src/client';
import { contextsFile, writeContexts } from '../../src/client/contexts';
import { ClientCredentials } from '../../src/client/transport/credentials';
import { settingsWithOverrides } from '../../src/client/settings';
import { Authority } from '../../src/security/authority';

describe("the sources of a client's addresses and credentials", () => {
  let folder;
  let environment;

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'ledger-settings-'));
    environment = { XDG_CONFIG_HOME: folder };
    const prod = {
      addr: 'prod-1:8300',
      caFile: '/prod/ca',
      certFile: '/prod/cert',
      keyFile: '/prod/key',
      accessToken: 't',
    };
    writeContexts(environment, new Map([['prod', prod]]));
  });
  afterEach(() => rmSync(folder, { recursive: true, force: true }));

  test('options first, then the environment, then the context', () => {
    expect(clientSettings({ environment })).toEqual({ addresses: ['localhost:8300'] });
    const context = {
      addresses: ['prod-1:8300'],
      caFile: '/prod/ca',
      certFile: '/prod/cert',
      keyFile: '/prod/key',
      accessToken: 't',
    };
    expect(clientSettings({ environment, context: 'prod' })).toEqual(context);
    const variables = {
      ...environment,
      LEDGER_CONTEXT: 'prod',
      LEDGER_CA_FILE: '/ca',
      LEDGER_ACCESS_TOKEN_FILE: '/token',
    };
    const { accessToken: _token, ...others } = context;
    expect(clientSettings({ environment: variables })).toEqual({ ...others, caFile: '/ca', accessTokenFile: '/token' });
    const given = { addr: 'a:1, b:2', accessToken: 'mine' };
    expect(settingsWithOverrides(given, { environment: variables })).toEqual({
      ...others,
      addresses: ['a:1', 'b:2'],
      caFile: '/ca',
      accessToken: 'mine',
    });
  });

  test('says what is wrong, and where', () => {
    const at = (change) => () => clientSettings({ environment: { ...environment, ...change } });
    expect(at({ LEDGER_CONTEXT: 'test' })).toThrow(`No context is named "test" in ${contextsFile(environment)}`);
    expect(at({ LEDGER_ADDR: 'prod' })).toThrow('LEDGER_ADDR: "prod" is not an address');
    writeFileSync(contextsFile(environment), '{"prod": {"adr": "x"}}');
    expect(at({ LEDGER_CONTEXT: 'prod' })).toThrow('"adr" is not known');
  });

  test('the contexts file is readable only by its owner', () => {
    expect(statSync(contextsFile(environment)).mode & 0o777).toBe(0o600);
  });

  test('refuses files that cannot be used, and a key that others can read', async () => {
    const authority = await Authority.create('test', 1);
    const pair = await authority.issue({ commonName: 'root', uses: ['clientAuth'], days: 1 });
    const file = (name, text) => {
      writeFileSync(join(folder, name), text, { mode: 0o600 });
      return join(folder, name);
    };
    const caFile = file('ca', authority.pair.cert);
    const good = { caFile, certFile: file('cert', pair.cert), keyFile: file('key', pair.key) };
    const use = (change) => () => new ClientCredentials({ ...good, ...change });
    expect(use({})).not.toThrow();
    expect(use({ keyFile: file('other', authority.pair.key) })).toThrow('must belong together');
    expect(use({ keyFile: undefined })).toThrow('A certificate and its key belong together');
    expect(use({ caFile: undefined })).toThrow('TLS needs the authority of the servers');
    expect(use({ caFile: join(folder, 'none') })).toThrow('cannot be read');
    expect(use({ caFile: good.keyFile })).toThrow(`no certificate in PEM format: ${good.keyFile}`);
    const damaged = file('damaged', '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n');
    expect(use({ caFile: damaged })).toThrow(`The authority has a damaged certificate: ${damaged}`);
    expect(use({ accessToken: 'two words' })).toThrow('The access token is empty, or contains invalid characters');
    chmodSync(good.keyFile, 0o640);
    expect(use({})).toThrow(`its mode is 0640). Run: chmod 600 ${good.keyFile}`);
    expect(readFileSync(good.keyFile, 'utf8')).toBe(pair.key);
  });
});
