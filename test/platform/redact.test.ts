import { redactJson, redactSecrets, redactUrl } from '../../src/platform/redact';

test.each([
  ['postgres://app:s3/cr@t@db:5432/books', 'postgres://app:***@db:5432/books'],
  ['"nats://s3cret@broker" fails', '"nats://***@broker" fails'],
  ['https://me:s3cret@collector/v1', 'https://***@collector/v1'],
  ['postgres://db/books?sslpassword=s3cret&sslmode=require', 'postgres://db/books?sslpassword=***&sslmode=require'],
  ["host=db PASSWORD='s3 cret' user=app", 'host=db PASSWORD=*** user=app'],
  [`open 'lnkey_${'a'.repeat(43)}'`, "open 'lnkey_***'"],
  [`whsec_${'A+/'.repeat(14)}A= is wrong`, 'whsec_*** is wrong'],
  ['open eyJhbGciOiJub25lIn0.eyJzdWIiOiJtZSJ9.c2ln', 'open ***'],
  ['-----BEGIN EC PRIVATE KEY-----\nczNjcmV0\n-----END', '-----BEGIN EC PRIVATE KEY-----***-----END'],
])('%j is redacted', (text, expected) => {
  expect(redactSecrets(text)).toBe(expected);
});

test.each(['postgres://app@db/books', 'write kafka://user:password@host', 'http://host/ or me@example.com'])(
  '%j has no secret and is unchanged',
  (text) => expect(redactSecrets(text)).toBe(text),
);

test('a log line stays JSON, and keeps its other fields', () => {
  const line = { page: 'http://node', by: 'me@example.com', err: { message: 'no "https://me:s3"cret@host"' } };
  expect(JSON.parse(redactJson(JSON.stringify(line)))).toEqual({ ...line, err: { message: 'no "https://***@host"' } });
});

test.each([
  ['https://shop.example/ledger/v1/payment-notifications', 'https://shop.example/ledger/v1/payment-notifications'],
  ['https://shop.example:8443/in?code=s3cret&czNjcmV0==#x', 'https://shop.example:8443/in?code=***&***#***'],
  ['https://chat.example/services/T01/aB3dEfGh1jKlMn0pQrStUvWx', 'https://chat.example/services/T01/***'],
  ['https://me:s3cret@shop.example/', 'https://***@shop.example/'],
])('the URL %s is shown as %s', (url, expected) => {
  expect(redactUrl(url)).toBe(expected);
  expect(redactUrl(expected)).toBe(expected);
});
