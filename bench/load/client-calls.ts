/** The calls that an application makes through the TypeScript client. The client creates the ids. */
import { type LedgerClient } from '../../src/client';
import { type Workload } from '../../src/bench/load/workload';
import { type Call, STREAM_RECORDS, VALUE_BYTES } from './load';

const VALUE = Buffer.alloc(VALUE_BYTES, 'x');
const STREAM = 'bench';

/** Returns two different accounts for call number `n`. */
export function accountPair(names: readonly string[], n: number): [string, string] {
  const first = n % names.length;
  return [names[first]!, names[(first + 1 + (n % (names.length - 1))) % names.length]!];
}

export function expectOk(what: string, result: string | undefined): 1 {
  if (result !== 'ok') throw new Error(`A ${what} was refused: ${result}.`);
  return 1;
}

export function transferCall({ client, names }: Workload): Call {
  return async (n) => {
    const [debitAccount, creditAccount] = accountPair(names, n);
    return expectOk('transfer', (await client.transfer({ debitAccount, creditAccount, amount: '0.01' })).result);
  };
}

/** A sale: the buyer pays a seller, and the two accounts for fees and taxes that every sale shares. */
export function transactionCall({ client, names }: Workload): Call {
  const [fees, taxes, ...customers] = names;
  return async (n) => {
    const [debitAccount, seller] = accountPair(customers, n);
    const transfers = [
      { debitAccount, creditAccount: seller, amount: '9.00' },
      { debitAccount, creditAccount: fees!, amount: '0.30' },
      { debitAccount, creditAccount: taxes!, amount: '0.70' },
    ];
    return expectOk('transaction', (await client.transaction({ transfers })).result);
  };
}

/** The same sale as `transactionCall`, with the amounts computed by the ledger. */
export function sendCall({ client, names }: Workload): Call {
  const [fees, taxes, ...customers] = names;
  return async (n) => {
    const [buyer, seller] = accountPair(customers, n);
    const to = [
      { account: seller, share: '90%' },
      { account: fees!, share: '3%' },
      { account: taxes!, share: 'remaining' },
    ];
    return expectOk('send', (await client.send({ amount: '10.00', from: [{ account: buyer }], to })).result);
  };
}

/** Reads are linearizable by default. */
export function balanceCall({ client, names }: Workload): Call {
  return async (n) => {
    await client.balance(names[n % names.length]!);
    return 1;
  };
}

export function produceCall({ client }: Workload): Call {
  return async () => {
    await client.produce(VALUE);
    return 1;
  };
}

/** Fills a new stream, and returns a call that reads all of it from offset 0. */
export async function consumeCall(client: LedgerClient<'return'>): Promise<Call> {
  await client.createStream(STREAM);
  const stream = client.stream(STREAM);
  // Unlike `produceAll`, this call waits until the stream's partition has a leader.
  let { offset: last } = await stream.produce(VALUE);
  const values = Array.from({ length: STREAM_RECORDS - 1 }, () => ({ value: VALUE }));
  for await (const { offset } of stream.produceAll(values)) last = offset;
  return async () => {
    let count = 0;
    for await (const { offset } of stream.consume({ from: 0 })) {
      count += 1;
      if (offset === last) break;
    }
    return count;
  };
}
