// Turns transfer requests into payments. Prints `partition:offset request account amount` for each payment that it makes.
import { join } from 'node:path';
import { readFlags } from '../../lib/flags.mjs';
import { APPEND, main } from '../../lib/program.mjs';
import { PAYMENTS, paymentsOf, REQUESTS } from './payments.mjs';
import { Processor } from './processor.mjs';
import { connect, FLAGS } from './program.mjs';

const flags = readFlags('paymentd', {
  ...FLAGS,
  'min-balance': { help: 'pay only if the payer keeps this much, such as 0.00; by default there is no limit' },
});

await main('paymentd', async () => {
  const minBalance = flags['min-balance'];
  if (minBalance !== undefined && !/^-?\d+\.\d\d$/.test(minBalance))
    throw new Error(`-min-balance=${minBalance} is not an amount such as 0.00 or -10.00.`);
  const client = await connect();
  const payments = client.stream(PAYMENTS);
  const folder = join(flags.data, 'paymentd');
  const processor = await Processor.open(client, { ...flags, stream: REQUESTS, folder });

  await processor.run(
    async (request, offset) => {
      const key = `request/${request.request_id}`;
      // Only the first request with a given id is processed, even if later ones have different contents.
      const isRepeated = (await processor.get(key)) !== undefined;
      if (flags.debug)
        console.error(`request ${offset}${isRepeated ? ', a repetition' : ''}: ${JSON.stringify(request)}`);
      if (isRepeated) return {};
      for (const payment of paymentsOf(request, minBalance)) {
        const { account, direction, amount } = payment;
        const place = await payments.produce(JSON.stringify(payment), { ...APPEND, key: account });
        const sign = direction === 'outgoing' ? '-' : '+';
        console.log(`${place.partition}:${place.offset} ${request.request_id} ${account} ${sign}$${amount}`);
      }
      return { [key]: offset };
    },
    { untilEnd: flags['until-end'] },
  );
});
