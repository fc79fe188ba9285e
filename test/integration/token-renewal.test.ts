import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { setTimeout as pause } from 'node:timers/promises';
import { LedgerClient } from '../../src/client';
import { ClientCredentials } from '../../src/client/transport/credentials';
import { TokenIssuer } from '../security/support/token-issuer';
import { WallClock } from '../support/wall-clock';
import { startLoneNode } from './lone-node';

const LIFETIME_SECONDS = 1000;
const PAYMENT = { debitAccount: 'a', creditAccount: 'b', ledger: 'EUR', amount: '1' };

describe.each([1, 4])('when an access token expires, with %i partitions', (partitions) => {
  let clock: WallClock;
  let issuer: TokenIssuer;
  let node: Awaited<ReturnType<typeof startLoneNode>>;
  let client: LedgerClient<'return'>;
  let firstToken: string;
  let secondsAhead = 0;
  let presentations = 0;

  const tokenFile = () => join(issuer.folder, 'token');
  const expire = () => clock.setAhead(1000 * (secondsAhead += 2 * LIFETIME_SECONDS));
  const nextToken = (subject = 'shop') => issuer.token(subject, secondsAhead + 3 * LIFETIME_SECONDS);

  async function renewInTime(subject?: string) {
    const before = presentations;
    writeFileSync(tokenFile(), await nextToken(subject));
    for (const deadline = Date.now() + 60_000; presentations === before; await pause(20)) {
      if (Date.now() > deadline) throw new Error('The client did not present its new token.');
    }
    expire();
  }

  beforeAll(async () => {
    clock = new WallClock();
    issuer = await TokenIssuer.create();
    const oidc = issuer.nodeFlags('shop', 'other-shop');
    node = await startLoneNode([...oidc, '--partitions', String(partitions)], { environment: clock.environment });
    // The spy only observes when the idle client has presented a token, so that the clock moves after that.
    const watchToken = Reflect.get(ClientCredentials.prototype, 'watchToken');
    jest.spyOn(ClientCredentials.prototype, 'watchToken').mockImplementation(function (
      this: ClientCredentials,
      present,
    ) {
      return watchToken.call(this, async () => (await present()) && ++presentations > 0);
    });
  });

  beforeEach(async () => {
    firstToken = await issuer.token('shop', secondsAhead + LIFETIME_SECONDS);
    writeFileSync(tokenFile(), firstToken);
    client = await LedgerClient.connect({
      addresses: [node.rpc],
      accessTokenFile: tokenFile(),
      timeoutMs: 60_000,
      refusals: 'return',
    });
    await client.createLedgers([{ code: 'EUR', scale: 2, autoOpen: true, defaultMinBalance: null }]);
    await client.transfer(PAYMENT);
  });

  afterEach(() => client.close());

  afterAll(async () => {
    jest.restoreAllMocks();
    await node.close();
    clock.remove();
    issuer.remove();
  });

  /** Opens a produce stream, which cannot be resumed, and returns a function that appends one record to it. */
  async function openProducer(owner = client) {
    const values = new PassThrough({ objectMode: true });
    const offsets = owner.produceStream(values);
    const append = () => (values.write('value'), offsets.next());
    await append();
    return append;
  }

  it('extends the streams of the client that has the new token, and of no other client', async () => {
    const copy = join(issuer.folder, 'copy');
    writeFileSync(copy, firstToken);
    const other = await LedgerClient.connect({
      addresses: [node.rpc],
      accessTokenFile: copy,
      timeoutMs: 60_000,
      refusals: 'return',
    });
    const [append, appendAsOther] = [await openProducer(), await openProducer(other)];
    for (let round = 0; round < 2; round++) {
      await renewInTime();
      await expect(append()).resolves.toMatchObject({ done: false });
    }
    await expect(appendAsOther()).rejects.toMatchObject({ reason: 'CREDENTIALS_INVALID' });
    await other.close();
  });

  it('does not extend a stream with the token of another subject', async () => {
    const append = await openProducer();
    await renewInTime('other-shop');
    await expect(append()).rejects.toMatchObject({ reason: 'CREDENTIALS_INVALID' });
  });

  it('repeats calls once and resumes streams if the node has not seen the new token in time', async () => {
    const before = Number((await client.balance('b')).posted);
    const records = client.consumeStream(await client.produce('before'));
    await records.next();
    // A token of another subject extends nothing, so every open stream has to be replaced.
    writeFileSync(tokenFile(), await nextToken('other-shop'));
    expire();
    const [offset] = await Promise.all([
      client.produce('after'),
      client.transfer(PAYMENT),
      client.transaction({ transfers: [PAYMENT] }),
      client.streams(),
    ]);
    expect(Number((await client.balance('b')).posted)).toBe(before + 2);
    for await (const record of records) if (record.offset === offset) break;
  });

  it('reports the refusal if the new token has expired too', async () => {
    writeFileSync(tokenFile(), await issuer.token('shop', secondsAhead + 1));
    expire();
    for (const call of [
      () => client.transfer(PAYMENT),
      () => client.balance('b'),
      () => client.consumeStream(0).next(),
    ]) {
      await expect(call()).rejects.toMatchObject({ reason: 'CREDENTIALS_INVALID' });
    }
  });
});
