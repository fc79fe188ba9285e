'use strict';

/**
 * The image's health check, which exits with status 0 if the node in this container answers /healthz, with or without
 * TLS. It cannot see the node's flags, so it takes the address from LEDGER_NODE_HTTP_ADDR.
 */
const address = (process.env.LEDGER_NODE_HTTP_ADDR || '127.0.0.1:8000')
  .replace(/^(0\.0\.0\.0)?:/, '127.0.0.1:')
  .replace(/^\[::\]:/, '[::1]:');

/** Resolves to the status of the response, or to the error. */
function ask(protocol) {
  return new Promise((resolve) => {
    // The certificate need not name this address, and the request has nothing to protect.
    require(`node:${protocol}`)
      .get(`${protocol}://${address}/healthz`, { rejectUnauthorized: false }, ({ statusCode }) => resolve(statusCode))
      .on('error', resolve);
  });
}

async function check() {
  // TLS is tried first, because a node with TLS would count a plain request as a refused call.
  const secure = await ask('https');
  const answer = secure instanceof Error ? await ask('http') : secure;
  if (answer !== 200) console.error(`${address}/healthz: ${answer}`);
  process.exit(answer === 200 ? 0 : 1);
}

void check();
