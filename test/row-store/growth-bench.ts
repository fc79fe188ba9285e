/** Measures how memory, snapshots and their loading grow with the number of orders, in one state machine on real files. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { LedgerMachine } from '../../src/group/ledger-machine';
import { IdStore } from '../../src/row-store/id-store';
import { IdMemory } from '../../src/row-store/levels/id-memory';
import { RunThread } from '../../src/row-store/run-thread';
import { type Command, encodeCommands } from '../../src/ledger/codecs/command-codec';
import { derivedId } from '../../src/ledger/commands/derived-id';
import type { TransferId } from '../../src/ledger/commands/identifiers';
import { ResultCode } from '../../src/ledger/commands/result-codes';
import { readHeader } from '../../src/log/batch';
import { encodeRecords, RecordType } from '../../src/log/chunk';
import { NodeFiles } from '../../src/platform/node-files';
import { createLedger, openAccount } from '../ledger/ledger-under-test';
import { recordsOf, sendOf } from '../ledger/money-flows/flow-drawer';
import { BatchChain } from '../support/batch-chain';
import { newestRules, streamed } from './machine-with-runs';

const BUYERS = 20_000;
const SELLERS = 1_000;
const BATCH_ORDERS = 250;
const REPORTS = 10;
const BASE = sendOf('', '', '100');
const idOf = (text: string): TransferId => ({ kind: 'text', text });
const mib = (bytes: number): string => `${(bytes / 2 ** 20).toFixed(0)} MiB`;

/** The payer and the payee of each of an order's four transfers. */
function legsOf(n: number): (readonly [string, string])[] {
  const [buyer, seller] = [`buyer:${n % BUYERS}`, `seller:${n % SELLERS}`];
  return [
    ['vouchers', seller],
    [buyer, seller],
    [buyer, 'fees'],
    [buyer, 'tax'],
  ];
}

function send(n: number, isPending: boolean): Command[] {
  const [buyer, seller] = legsOf(n)[1]!;
  const sources = [
    { account: 'vouchers', max: '5' },
    { account: buyer, max: undefined },
  ];
  const shares = [
    [seller, '17/20'],
    ['fees', '3/25'],
    ['tax', 'remaining'],
  ] as const;
  const destinations = shares.map(([account, share]) => ({ account, share, amount: undefined }));
  const order = { action: 'send', sources, destinations, isPending, timeoutMs: 0 } as const;
  return recordsOf({ ...BASE, id: idOf(`order-${n}`), labels: { order: `${n}`, seller }, order });
}

function followUp(action: 'post' | 'reverse', n: number, id: string): Command[] {
  const transaction = idOf(`order-${n}`);
  const targets = legsOf(n).map(([from, to], leg) => {
    const [debit, credit] = action === 'post' ? [from, to] : [to, from];
    return { id: derivedId(transaction, leg), leg, debit, credit };
  });
  const amount = action === 'post' ? undefined : '10';
  return recordsOf({ ...BASE, id: idOf(id), amount, order: { action, transaction, targets, keepRest: false } });
}

/** A fifth of the orders are held and captured, and every twentieth comes with a refund of a much older order. */
function commandsOf(n: number): Command[] {
  if (n % 5 === 0) return [...send(n, true), ...followUp('post', n, `capture-${n}`)];
  return n % 20 === 2 ? [...send(n, false), ...followUp('reverse', n / 2, `refund-${n}`)] : send(n, false);
}

async function measure(directory: string, orders: number, write: (text: string) => void): Promise<void> {
  const fatal = (error: unknown): never => {
    throw new Error('The store of ids has failed.', { cause: error });
  };
  const events = { debug: () => undefined, info: () => undefined, warn: fatal, error: fatal };
  const { maker } = RunThread.defaultStoreOptions;
  const idMemory = new IdMemory(1 << 30);
  const ids = await IdStore.open({ files: new NodeFiles(), directory, seed: 1, events, maker, idMemory });
  const machine = new LedgerMachine({ write: () => undefined, sync: () => Promise.resolve() }, 1, undefined, ids);
  machine.isOnlyPartition = () => true;
  const chain = new BatchChain();
  const apply = async (batch: Buffer): Promise<void> => {
    await machine.prepare(batch, readHeader(batch));
    machine.apply(batch, readHeader(batch));
    await ids.idle();
  };
  const submit = (commands: readonly Command[]): Promise<void> => {
    const payload = encodeRecords(RecordType.Ledger, [encodeCommands(commands)], commands.length);
    return apply(chain.next({ count: commands.length, payload }));
  };
  await apply(newestRules(chain));
  const names = new Set(Array.from({ length: BUYERS }, (_, n) => legsOf(n)).flat(2));
  await submit([createLedger('USD', { min: undefined }), ...[...names].map((name) => openAccount(name))]);
  for (let report = 1, done = 0; report <= REPORTS; report++) {
    const [first, before] = [done, process.cpuUsage()];
    let snapshotBytes = 0;
    for (; done < (orders * report) / REPORTS; done += BATCH_ORDERS) {
      await submit(Array.from({ length: BATCH_ORDERS }, (_, i) => commandsOf(done + i)).flat());
      if (done % (40 * BATCH_ORDERS) === 0)
        snapshotBytes = Math.max(
          snapshotBytes,
          [...machine.snapshot()].reduce((sum, { length }) => sum + length, 0),
        );
    }
    const { user, system } = process.cpuUsage(before);
    write(
      `${done} orders, ${machine.transfersByResult[ResultCode.OK]} transfers: ${mib(process.memoryUsage.rss())} resident, ` +
        `${mib(idMemory.usedBytes)} of filters, snapshots up to ${mib(snapshotBytes)}, ` +
        `${((user + system) / (done - first)).toFixed(0)} µs of processor time per order\n`,
    );
  }
  const [peak, before] = [1024 * process.resourceUsage().maxRSS, process.cpuUsage()];
  const attachments = machine.attachments();
  await machine.restore(streamed(machine.snapshot()), { nextOffset: machine.nextOffset, attachments });
  const { user, system } = process.cpuUsage(before);
  write(`At most ${mib(peak)} resident; ${mib(attachments.reduce((sum, { bytes }) => sum + bytes, 0))} of runs.\n`);
  write(`Loading a snapshot takes ${((user + system) / 1000).toFixed(0)} ms of processor time.\n`);
  await machine.close();
}

/** Runs `./scripts/bench growth [ORDERS]`, and returns the exit status. */
export async function main(args: readonly string[], write: (text: string) => void): Promise<number> {
  const orders = Number(args[0] ?? 1_000_000);
  if (args.length > 1 || !(orders >= 100_000 && orders <= 100_000_000)) {
    write('Usage: scripts/bench growth [ORDERS]: 100000 to 100000000 orders, which take 1.3 kB each in TMPDIR.\n');
    return 2;
  }
  const directory = await mkdtemp(join(tmpdir(), 'ledger-growth-'));
  try {
    await measure(directory, orders, write);
  } finally {
    await rm(directory, { recursive: true });
  }
  return 0;
}
