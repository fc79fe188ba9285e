'use strict';

/**
 * Preloaded into a node, this gives each node its own machine without network namespaces. The node's connections leave
 * from the address of its `--rpc-addr`, and it looks up names that end with `.test` in the file `<data-dir>.names`,
 * which stands for its machine's cache of names.
 */
const dns = require('node:dns');
const { readFileSync } = require('node:fs');
const net = require('node:net');

const flag = (name) => process.argv[process.argv.lastIndexOf(name) + 1];

if (process.argv.includes('--rpc-addr')) {
  const { lookup } = dns;
  dns.lookup = (name, options, callback) => {
    if (!name.endsWith('.test')) return lookup(name, options, callback);
    const address = JSON.parse(readFileSync(`${flag('--data-dir')}.names`, 'utf8'))[name];
    return lookup(address, options, callback);
  };
  const { connect } = net;
  const localAddress = flag('--rpc-addr').split(':')[0];
  net.connect = (options, ...rest) => connect(options.port ? { ...options, localAddress } : options, ...rest);
}
