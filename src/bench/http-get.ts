import { readFileSync } from 'node:fs';
import { get as getPlain, type IncomingMessage } from 'node:http';
import { get as getSecure } from 'node:https';
import { type CredentialOptions } from '../client';

export interface HttpResponse {
  readonly status: number;
  readonly text: string;
}

/**
 * Makes a GET request with custom certificates, which `fetch` does not support. Without `caFile` it uses plain HTTP.
 */
export function httpGet(
  address: string,
  path: string,
  timeoutMs: number,
  { caFile, certFile, keyFile }: CredentialOptions = {},
): Promise<HttpResponse> {
  return new Promise((resolve, reject) => {
    const onResponse = (response: IncomingMessage): void => {
      const parts: Buffer[] = [];
      response.on('data', (part: Buffer) => parts.push(part));
      response.on('error', reject);
      response.on('end', () =>
        resolve({ status: response.statusCode ?? 0, text: Buffer.concat(parts).toString('utf8') }),
      );
    };
    const clientCertificate = certFile && keyFile ? { cert: readFileSync(certFile), key: readFileSync(keyFile) } : {};
    const options = { agent: false, signal: AbortSignal.timeout(timeoutMs) } as const;
    const request =
      caFile === undefined
        ? getPlain(`http://${address}${path}`, options, onResponse)
        : getSecure(
            `https://${address}${path}`,
            { ...options, ca: readFileSync(caFile), ...clientCertificate },
            onResponse,
          );
    request.on('error', reject);
  });
}
