/**
 * Reads the standard `OTEL_*` variables. These variables are often set for a whole machine or namespace, so an invalid
 * value causes a warning and never an error. OpenTelemetry's SDK configuration specification requires this too.
 */

export type Environment = Readonly<Record<string, string | undefined>>;

const PROTOCOLS = ['http/json', 'http/protobuf', 'grpc'] as const;
export type OtlpProtocol = (typeof PROTOCOLS)[number];

export interface OtlpSettings {
  readonly protocol: OtlpProtocol;
  /** The URL to which spans are sent, including the path. */
  readonly url: string;
  readonly batching: {
    readonly scheduledDelayMillis: number;
    readonly exportTimeoutMillis: number;
    readonly maxQueueSize: number;
    readonly maxExportBatchSize: number;
  };
  /** The variables that the exporter reads itself: headers, timeout, compression, certificates and the resource. */
  readonly variables: Readonly<Record<string, string>>;
}

const MAX_DELAY_MS = 3_600_000;
const MAX_SPANS = 100_000;

/**
 * Returns the exporter's settings, or undefined if no spans should be sent.
 * @param endpoint the value of `--otlp-endpoint`, which takes precedence over the environment
 */
export function otlpSettings(
  endpoint: string | undefined,
  environment: Environment,
  warn: (message: string) => void,
): OtlpSettings | undefined {
  const variables: Record<string, string> = {};
  for (const [name, value = ''] of Object.entries(environment)) {
    if (name.startsWith('OTEL_') && value.trim() !== '') variables[name] = value.trim();
  }
  const endpointName = variableFor('ENDPOINT', variables);
  if (endpoint === undefined && (endpointName === undefined || isTurnedOff(variables))) return undefined;
  let protocol = protocolOf(variables, warn);
  // A protocol that is set in the environment applies only to the collector that the environment names. It does not
  // apply to a collector that `--otlp-endpoint` names.
  if (protocol === 'grpc' && endpoint !== undefined && endpointName !== undefined) protocol = 'http/json';
  const url =
    endpoint === undefined
      ? urlOf(variables[endpointName!]!, protocol, endpointName === 'OTEL_EXPORTER_OTLP_ENDPOINT')
      : urlOf(endpoint, protocol, true);
  if (url === undefined) {
    warn(`${endpointName} is not the URL of a collector, such as http://localhost:4318; no traces are sent`);
    return undefined;
  }
  const nonEndpointVariables = Object.entries(variables).filter(([name]) => !name.endsWith('_ENDPOINT'));
  return { protocol, url, batching: batchingOf(variables, warn), variables: Object.fromEntries(nonEndpointVariables) };
}

/**
 * Returns the name of the variable that provides a setting. The variable for traces takes precedence over the general
 * variable for all telemetry signals.
 */
function variableFor(setting: string, variables: Environment): string | undefined {
  return [`OTEL_EXPORTER_OTLP_TRACES_${setting}`, `OTEL_EXPORTER_OTLP_${setting}`].find((name) => name in variables);
}

function isTurnedOff(variables: Environment): boolean {
  const lowerCaseValue = (name: string): string | undefined => variables[name]?.toLowerCase();
  const exporters = (lowerCaseValue('OTEL_TRACES_EXPORTER') ?? 'otlp').split(',').map((name) => name.trim());
  return (
    lowerCaseValue('OTEL_SDK_DISABLED') === 'true' ||
    lowerCaseValue('OTEL_TRACES_SAMPLER') === 'always_off' ||
    !exporters.includes('otlp')
  );
}

function protocolOf(variables: Environment, warn: (message: string) => void): OtlpProtocol {
  const name = variableFor('PROTOCOL', variables);
  if (name === undefined) return 'http/json';
  const protocol = PROTOCOLS.find((known) => known === variables[name]!.toLowerCase());
  if (protocol === undefined) warn(`${name} is none of ${PROTOCOLS.join(', ')}; traces are sent as http/json`);
  return protocol ?? 'http/json';
}

/**
 * Returns the URL of an endpoint, or undefined if the text is not valid for this protocol. Only a gRPC endpoint may
 * omit the scheme.
 */
function urlOf(text: string, protocol: OtlpProtocol, isBase: boolean): string | undefined {
  if (protocol === 'grpc' && !text.includes('://')) return URL.canParse(`https://${text}`) ? text : undefined;
  if (!/^https?:\/\//i.test(text) || !URL.canParse(text)) return undefined;
  const url = new URL(text);
  if (isBase && protocol !== 'grpc') url.pathname = `${url.pathname.replace(/\/+$/, '')}/v1/traces`;
  return url.href;
}

/** Validates the batch settings. The SDK does not validate them, and loops forever if the batch size is 0. */
function batchingOf(variables: Environment, warn: (message: string) => void): OtlpSettings['batching'] {
  const readCount = (name: string, fallback: number, min: number, max: number): number => {
    const value = Number(variables[name] ?? fallback);
    if (Number.isInteger(value) && value >= min && value <= max) return value;
    warn(`${name} is not a whole number from ${min} to ${max}; ${fallback} is used instead`);
    return fallback;
  };
  return {
    scheduledDelayMillis: readCount('OTEL_BSP_SCHEDULE_DELAY', 1_000, 0, MAX_DELAY_MS),
    exportTimeoutMillis: readCount('OTEL_BSP_EXPORT_TIMEOUT', 30_000, 1, MAX_DELAY_MS),
    maxQueueSize: readCount('OTEL_BSP_MAX_QUEUE_SIZE', 2_048, 1, MAX_SPANS),
    maxExportBatchSize: readCount('OTEL_BSP_MAX_EXPORT_BATCH_SIZE', 512, 1, MAX_SPANS),
  };
}
