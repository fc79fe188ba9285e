/** A load of payments from an application in the private network, over HTTP and with the TypeScript client. */
import { join } from 'node:path';
import { testSize } from '../../support/test-size';
import { until } from '../../support/until';
import type { ClientFiles } from './chart-certificates';
import type { Container } from './container';
import { ledgerImage, type Mount } from './image';
import { CHECKOUT, type Platform } from './platform';

export const WAYS = ['http', 'client'] as const;
export type Way = (typeof WAYS)[number];

export interface PaymentTarget {
  readonly platform: Platform;
  /** The name of a Service or a node. */
  readonly host: string;
  /** The lines of the application's resolv.conf besides the name server. */
  readonly resolver: readonly string[];
  /** Without these, the application does not use TLS. */
  readonly client?: ClientFiles | undefined;
  /** How long each of the eight callers rests after a payment. */
  readonly restMs?: number | undefined;
}

/** The times are milliseconds on the application's clock. */
export interface Acknowledgement {
  readonly id: string;
  readonly way: Way;
  readonly sentAt: number;
  readonly acknowledgedAt: number;
}

/** The application may need this long to finish the payments that are in flight. */
const STOP_SECONDS = 150;
const DEFAULT_REST_MS = testSize(1_000, 250);

export class Payments {
  /** In the order of their arrival. The list grows in `untilMore` and `finish`. */
  readonly acknowledged: Acknowledgement[] = [];
  private parsedCharacters = 0;

  private constructor(
    private readonly target: PaymentTarget,
    private readonly payer: Container,
  ) {}

  /** Opens the accounts `bank` and `shop` in a new ledger, and resolves when payments succeed. */
  static async start(target: PaymentTarget): Promise<Payments> {
    const payments = new Payments(target, await startPayer(target, 'pay', []));
    await payments.untilMore();
    return payments;
  }

  /** Resolves when several more payments have been acknowledged in each way. */
  async untilMore(): Promise<void> {
    // A slow load would otherwise keep the nodes running for many seconds.
    const count = (this.target.restMs ?? DEFAULT_REST_MS) < 1_000 ? 20 : 8;
    const before = this.read().length;
    const hasMore = (): boolean => {
      if (!this.payer.isRunning) throw new Error(`The payments have failed.\n${this.target.platform.logs()}`);
      const newer = this.read().slice(before);
      return WAYS.every((way) => newer.filter((payment) => payment.way === way).length >= count);
    };
    await until('more payments', hasMore, () => `\n${this.target.platform.logs()}`);
  }

  /** Stops paying. Rejects unless every acknowledged payment is in the ledger once, and the audit passes on every node. */
  async finish(): Promise<void> {
    const { platform } = this.target;
    const status = await this.payer.stop(STOP_SECONDS);
    if (status !== 0) throw new Error(`The payments have ended with status ${status}.\n${platform.logs()}`);
    const ids = this.read().map(({ id }) => id);
    const list = { source: platform.writeFile('acknowledged', ids.join('\n')), target: '/acknowledged' };
    const checker = await startPayer(this.target, 'check', [list]);
    if ((await checker.ended) !== 0) throw new Error(`The check has failed: ${checker.stderr}\n${platform.logs()}`);
  }

  private read(): readonly Acknowledgement[] {
    const lines = this.payer.stdout.slice(this.parsedCharacters).split('\n').slice(0, -1);
    for (const line of lines) {
      this.acknowledged.push(JSON.parse(line) as Acknowledgement);
      this.parsedCharacters += line.length + 1;
    }
    return this.acknowledged;
  }
}

/** Each action has a machine of its own, so the check does not wait for the payer's cache of names to expire. */
async function startPayer(target: PaymentTarget, action: 'pay' | 'check', files: readonly Mount[]): Promise<Container> {
  const { platform, host, resolver, client, restMs = DEFAULT_REST_MS } = target;
  const image = ledgerImage(CHECKOUT);
  const hostname = `application-${action}`;
  const sandbox = await platform.addSandbox({ hostname, machine: hostname, resolver, user: image.user });
  const mounts = [
    { source: join(__dirname, 'payer.cjs'), target: '/payer.cjs', readOnly: true },
    ...files,
    ...Object.entries(client ?? {}).map(([name, content]) => ({
      source: platform.writeFile(join('client', name), content),
      target: `/client/${name}`,
    })),
  ];
  const command = ['node', '/payer.cjs', action, host, ...(client ? ['/client'] : [])];
  return platform.start({ sandbox, image, command, mounts, environment: { REST_MS: String(restMs) } });
}
