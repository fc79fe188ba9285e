// Starts a node and the transfer-server, sends the request from the README, and prints the output of every program.
import { Demonstration, freePort, until } from '../../lib/demonstration.mjs';
import { main } from '../../lib/program.mjs';

const REQUEST = { from: 'Alice', to: 'Bob', amount: '0.5', request_id: 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11' };

await main('run', async () => {
  const demonstration = await Demonstration.begin('distributed-payment');
  const http = `http://localhost:${await freePort()}`;
  try {
    const data = `-data=${demonstration.folder}`;
    demonstration.start('transfer-server', `-port=${new URL(http).port}`, data);
    await until('the transfer-server', () =>
      fetch(`${http}/healthz`)
        .then(({ ok }) => ok)
        .catch(() => false),
    );
    await transfer(http);
    await runProcessors(demonstration, data);
    console.log('\n# The same request again changes nothing:');
    await transfer(http);
    await runProcessors(demonstration, data);
  } finally {
    await demonstration.end();
  }
});

async function transfer(http) {
  const body = JSON.stringify(REQUEST);
  console.log(`$ curl -X POST -d '${body}' http://localhost:8000/api/v1/transfers`);
  process.stdout.write(await (await fetch(`${http}/api/v1/transfers`, { method: 'POST', body })).text());
}

async function runProcessors(demonstration, data) {
  for (const program of ['paymentd', 'accountantd']) {
    for (const partition of [0, 1]) {
      const shown = [`-partition=${partition}`];
      await demonstration.show(program, [...shown, '-until-end', data], { shown });
    }
  }
}
