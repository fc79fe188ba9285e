import { otlpSettings, type OtlpSettings } from '../../../src/node/tracing/otlp-settings';

const ENDPOINT = 'OTEL_EXPORTER_OTLP_ENDPOINT';
const PROTOCOL = 'OTEL_EXPORTER_OTLP_PROTOCOL';
const BASE = { [ENDPOINT]: 'http://a:4318/' };

function read(environment: Record<string, string>, option?: string): [OtlpSettings | undefined, string[]] {
  const warnings: string[] = [];
  return [otlpSettings(option, environment, (message) => warnings.push(message)), warnings];
}

test.each([
  [BASE, undefined, 'http/json', 'http://a:4318/v1/traces'],
  [
    { [ENDPOINT]: 'https://a/otlp', [PROTOCOL]: 'HTTP/protobuf' },
    undefined,
    'http/protobuf',
    'https://a/otlp/v1/traces',
  ],
  [{ ...BASE, OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: 'http://b/in' }, undefined, 'http/json', 'http://b/in'],
  [{ [ENDPOINT]: 'a:4317', [PROTOCOL]: 'grpc' }, undefined, 'grpc', 'a:4317'],
  [{ [PROTOCOL]: 'grpc' }, 'http://b:4317', 'grpc', 'http://b:4317/'],
  [
    { [ENDPOINT]: 'a:4317', [PROTOCOL]: 'grpc', OTEL_SDK_DISABLED: 'true' },
    'http://b',
    'http/json',
    'http://b/v1/traces',
  ],
])('%j with the option %s', (environment, option, protocol, url) => {
  expect(read(environment, option)).toEqual([expect.objectContaining({ protocol, url }), []]);
});

test.each([
  {},
  { [ENDPOINT]: ' ' },
  { ...BASE, OTEL_SDK_DISABLED: 'TRUE' },
  { ...BASE, OTEL_TRACES_EXPORTER: 'none' },
  { ...BASE, OTEL_TRACES_SAMPLER: 'always_off' },
])('%j sends no traces', (environment) => {
  expect(read(environment)).toEqual([undefined, []]);
});

test.each(['localhost:4318', 'http://', 'ftp://user:secret@a'])('the endpoint %s is a warning', (text) => {
  const [settings, warnings] = read({ [ENDPOINT]: text });
  expect([settings, warnings]).toEqual([undefined, [expect.stringContaining(`${ENDPOINT} is not the URL`)]]);
  expect(warnings.join()).not.toContain('secret');
});

test.each([
  [PROTOCOL, 'thrift'],
  ['OTEL_BSP_MAX_EXPORT_BATCH_SIZE', '0'],
  ['OTEL_BSP_MAX_QUEUE_SIZE', '1e12'],
  ['OTEL_BSP_SCHEDULE_DELAY', '5s'],
])('%s=%s is replaced by the default, with a warning', (name, value) => {
  const { protocol, batching } = read(BASE)[0]!;
  const expected = [expect.objectContaining({ protocol, batching }), [expect.stringContaining(name)]];
  expect(read({ ...BASE, [name]: value })).toEqual(expected);
});
