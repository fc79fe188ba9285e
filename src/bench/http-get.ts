import { text } from 'node:stream/consumers';
import { readFileSync } from 'node:fs';
import { get as getPlain, type IncomingMessage } from 'node:http';
import { get as getSecure } from 'node:https';
import { type CredentialOptions } from '../client';

export interface HttpResponse {
  readonly status: number;
  readonly text: string;
}

/**
 * Makes a GET request with custom certificates. (`fetch` does not support custom certificates.) Uses plain HTTP if
 * `caFile` is not given.
 */
export async function httpGet(
  address: string,
  path: string,
  timeoutMs: number,
  { caFile, certFile, keyFile }: CredentialOptions = {},
): Promise<HttpResponse> {
  const clientCertificate = certFile && keyFile ? { cert: readFileSync(certFile), key: readFileSync(keyFile) } : {};
  const options = { agent: false, signal: AbortSignal.timeout(timeoutMs) } as const;
  const request =
    caFile === undefined
      ? getPlain(`http://${address}${path}`, options)
      : getSecure(`https://${address}${path}`, { ...options, ca: readFileSync(caFile), ...clientCertificate });
  const response = await new Promise<IncomingMessage>((resolve, reject) =>
    request.on('response', resolve).on('error', reject),
  );
  return { status: response.statusCode ?? 0, text: await text(response) };
}
