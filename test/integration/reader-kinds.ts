/**
 * Every way to follow a cluster. The writer numbers its steps, and each step is a record of a stream and a payment of 1 into an
 * account, so that all readers should see the same numbers. Plain gRPC and HTTP readers resume as the manual says.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import { setTimeout as pause } from 'node:timers/promises';
import { Client, credentials, type MethodDefinition, status } from '@grpc/grpc-js';
import { jetstreamManager } from '@nats-io/jetstream';
import { type NatsConnection } from '@nats-io/transport-node';
import { type LedgerClient } from '../../src/client';
import { fromServiceError } from '../../src/client/errors';
import { clientDefinition } from '../../src/proto/load';
import { ledger } from '../cli/ledger/run-command';
import { type Driver } from '../languages/driver';
import { HttpReceiver } from '../support/http-receiver';

const LOG = clientDefinition('log.v1.Log');
const LEDGER = clientDefinition('ledger.v1.Ledger');
const RETRY_PAUSE_MS = 200;

export interface Reading {
  /** The name of both the stream and the account. */
  readonly subject: string;
  /** A name for the reader's consumer, webhook or client. */
  readonly name: string;
  /** The addresses of the nodes. A reader that can choose begins with the first. */
  readonly rpc: readonly string[];
  readonly http: readonly string[];
  readonly admin: () => LedgerClient<'return'>;
  readonly timeoutMs: number;
  readonly isAway: () => boolean;
  readonly signal: AbortSignal;
  /** Takes a value, a balance or the id of a payment. */
  readonly see: (text: string) => void;
  /** Takes the reason of an error after which the reader resumes. */
  readonly interrupt: (reason: string) => void;
}

export interface ReaderKind {
  readonly title: string;
  readonly follows: 'offsets' | 'consumer' | 'events' | 'event consumer' | 'balance';
  /** Whether the reader stays on its node and reports interruptions, because no client of ours hides them. */
  readonly isPlain?: true;
  /** Resolves to the text of the final error, or to anything after `signal` is aborted. */
  readonly read: (reading: Reading) => Promise<string>;
}

/** `attempt` resolves to a final error, or to undefined if the next node should be tried. */
async function resuming({ signal }: Reading, attempt: (node: number) => Promise<string | undefined>): Promise<string> {
  for (let attempts = 0; !signal.aborted; attempts++) {
    const error = await attempt(attempts % 3);
    if (error !== undefined) return error;
    await pause(RETRY_PAUSE_MS);
  }
  return '';
}

function overGrpc(
  reading: Reading,
  method: MethodDefinition<any, any>,
  request: () => object,
  onResponse: (response: any, reply: (request: object) => void) => void,
): Promise<string> {
  return resuming(reading, async (node) => {
    const address = reading.rpc[node]!;
    const client = new Client(address, credentials.createInsecure(), { 'grpc.use_local_subchannel_pool': 1 });
    const call = client.makeBidiStreamRequest(method.path, method.requestSerialize, method.responseDeserialize);
    const cancel = () => call.cancel();
    reading.signal.addEventListener('abort', cancel);
    call.on('data', (response) => onResponse(response, (reply) => call.write(reply)));
    call.write(request());
    if (!method.requestStream) call.end();
    const [failure] = await once(call, 'error');
    reading.signal.removeEventListener('abort', cancel);
    client.close();
    const { reason, message } = fromServiceError(failure, address);
    if (failure.code !== status.UNAVAILABLE && reason !== 'CONNECTION_LOST') return `${reason}: ${message}`;
    reading.interrupt(reason);
    return undefined;
  });
}

function overHttp(reading: Reading, path: string, textOf: (data: any) => string): Promise<string> {
  let lastEventId: string | undefined;
  const refusal = ({ code, message }) => {
    if (!/^(no_leader|not_ready|stopping|shutting_down|deadline_exceeded)$/.test(code))
      return `${code.toUpperCase()}: ${message}`;
    reading.interrupt(code.toUpperCase());
    return undefined;
  };
  return resuming(reading, async (node) => {
    const headers = lastEventId === undefined ? {} : { 'Last-Event-ID': lastEventId };
    try {
      const response = await fetch(`http://${reading.http[node]}/api/v1/${path}`, { headers, signal: reading.signal });
      if (!response.ok) return refusal(await response.json());
      let event = '';
      for await (const line of createInterface(Readable.fromWeb(response.body as never))) {
        const [, field, value = ''] = /^(\w+): (.*)$/.exec(line) ?? [];
        if (field === 'id') lastEventId = value;
        else if (field === 'event') event = value;
        else if (field === 'data' && event === 'fault') return refusal(JSON.parse(value));
        else if (field === 'data') reading.see(textOf(JSON.parse(value)));
      }
    } catch (error) {
      reading.interrupt(String(error));
    }
    return undefined;
  });
}

const eventsOf = ({ subject }: Reading) => ({ accounts: [subject], types: ['transaction.*'] });

export const PLAIN_READERS: readonly ReaderKind[] = (
  [
    {
      title: 'ConsumeStream',
      follows: 'offsets',
      read(r) {
        const request = { stream: r.subject, offset: 0, stream_created_at: '0', cluster_id: '' };
        const onResponse = ({ record, stream_created_at, cluster_id }) => {
          if (!record) return void Object.assign(request, { stream_created_at, cluster_id });
          request.offset = Number(record.offset) + 1;
          r.see(record.value.toString());
        };
        return overGrpc(r, LOG.ConsumeStream, () => request, onResponse);
      },
    },
    {
      title: 'JoinConsumer',
      follows: 'consumer',
      read(r) {
        const onResponse = ({ record }, reply) => {
          if (!record) return;
          r.see(record.value.toString());
          reply({ done: [{ partition: 0, next_offset: Number(record.offset) + 1 }] });
        };
        return overGrpc(r, LOG.JoinConsumer, () => ({ consumer: r.name, stream: r.subject }), onResponse);
      },
    },
    {
      title: 'WatchEvents',
      follows: 'events',
      read(r) {
        let after = '';
        const onResponse = ({ events, next_cursor }) => {
          for (const { transaction } of events) r.see(transaction.id);
          after = next_cursor;
        };
        return overGrpc(
          r,
          clientDefinition('ledger.v1.Events').WatchEvents,
          () => ({ ...eventsOf(r), after }),
          onResponse,
        );
      },
    },
    {
      title: 'WatchBalances',
      follows: 'balance',
      read(r) {
        const onResponse = ({ balances }) => balances.forEach(({ posted }) => r.see(posted));
        return overGrpc(r, LEDGER.WatchBalances, () => ({ accounts: [r.subject] }), onResponse);
      },
    },
    {
      title: 'records over HTTP',
      follows: 'offsets',
      read: (r) => overHttp(r, `records/events?stream=${r.subject}&from=0`, ({ value }) => value),
    },
    {
      title: 'events over HTTP',
      follows: 'events',
      read: (r) => overHttp(r, `events/stream?account=${r.subject}&type=transaction.*`, ({ data }) => data.id),
    },
    {
      title: 'a balance over HTTP',
      follows: 'balance',
      read: (r) => overHttp(r, `accounts/${r.subject}/events`, ({ posted }) => posted),
    },
  ] satisfies ReaderKind[]
).map((kind) => ({ ...kind, isPlain: true }));

export function readersOfClient(driver: Driver): ReaderKind[] {
  const calls = {
    consume: 'offsets',
    join: 'consumer',
    watchEvents: 'events',
    joinEvents: 'event consumer',
    watch: 'balance',
  } as const;
  return Object.entries(calls).map(([call, follows]) => ({
    title: `${call} in ${driver.name}`,
    follows,
    async read({ name: client, subject, rpc: addresses, timeoutMs, signal, see }) {
      await driver.call({ call: 'connect', client, addresses, timeoutMs, attemptTimeoutMs: 5_000 }, see);
      const request = { call, client, stream: subject, account: subject, consumer: client };
      const answer = await Promise.race([driver.call(request, see), once(signal, 'abort').then(() => ({}))]);
      await driver.call({ call: 'close', client }, see);
      return `${answer['error']}: ${answer['message']}`;
    },
  }));
}

function command(title: string, follows: ReaderKind['follows'], words: (r: Reading) => string, textOf): ReaderKind {
  return {
    title: `ledger ${title}`,
    follows,
    async read(r) {
      const args = [
        '--addr',
        r.rpc.join(),
        '--timeout',
        `${r.timeoutMs}ms`,
        '--output',
        'json',
        ...words(r).split(' '),
      ];
      const onOutput = (text: string) => {
        for (const line of text.trim().split('\n')) {
          const document = JSON.parse(line);
          if (!document.error) r.see(textOf(document));
        }
      };
      const { stdout, stderr } = await ledger(args, { signal: r.signal, onOutput });
      return `${stdout.trim().split('\n').at(-1)!.slice(0, 1_000)} ${stderr}`;
    },
  };
}

const eventFlags = (r: Reading) => `events --follow --account ${r.subject} --type transaction.*`;

export const COMMANDS: readonly ReaderKind[] = [
  command(
    'consume',
    'offsets',
    (r) => `consume --follow --stream ${r.subject}`,
    ({ value }) => value,
  ),
  command(
    'consume --group',
    'consumer',
    (r) => `consume --follow --stream ${r.subject} --group ${r.name}`,
    ({ value }) => value,
  ),
  command('events', 'events', eventFlags, ({ data }) => data.id),
  command(
    'events --group',
    'event consumer',
    (r) => `${eventFlags(r)} --group ${r.name}`,
    ({ data }) => data.id,
  ),
  command(
    'watch',
    'balance',
    (r) => `watch ${r.subject}`,
    ({ balances }) => balances[0].posted,
  ),
];

export const WEBHOOK: ReaderKind = {
  title: 'a webhook',
  follows: 'event consumer',
  async read({ admin, name, subject, isAway, signal, see }) {
    const receiver = new HttpReceiver(({ body }) => (isAway() ? 503 : void see(JSON.parse(body).data.id)));
    await receiver.listen();
    try {
      const filter = { accounts: [subject], eventTypes: ['transaction.*'] } as const;
      await admin().createWebhook(name, receiver.url(), { format: 'events', filter, from: 0 });
      while (!signal.aborted) {
        await pause(RETRY_PAUSE_MS);
        const webhook = isAway() ? undefined : (await admin().webhooks()).find((each) => each.name === name);
        if (webhook?.state === 'paused') return `paused: ${JSON.stringify(webhook)}`;
      }
      return '';
    } finally {
      await admin().deleteWebhook(name);
      receiver.close();
    }
  },
};

export function relayTo(nats: NatsConnection): ReaderKind {
  return {
    title: 'the relay to NATS',
    follows: 'consumer',
    async read({ name, subject, rpc, timeoutMs, signal, see }) {
      await (await jetstreamManager(nats)).streams.add({ name, subjects: [name] });
      const subscription = nats.subscribe(name, { callback: (_error, message) => see(message.string()) });
      await nats.flush();
      const words = [
        '--addr',
        rpc.join(),
        '--timeout',
        `${timeoutMs}ms`,
        'relay',
        '--stream',
        subject,
        '--group',
        name,
      ];
      words.push('--to', `nats://${nats.getServer()}`, '--subject', name);
      const relay = spawn(process.execPath, [join(__dirname, '../../dist/cli/ledger.js'), ...words]);
      let stderr = '';
      relay.stderr.on('data', (text) => (stderr += text));
      signal.addEventListener('abort', () => relay.kill('SIGKILL'));
      await once(relay, 'close');
      subscription.unsubscribe();
      return stderr;
    },
  };
}
