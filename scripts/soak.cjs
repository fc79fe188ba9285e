'use strict';

require('./load-typescript.cjs');

/** @type {typeof import('../test/soak/main')} */
const { main } = Reflect.apply(require, undefined, ['../test/soak/main.ts']);

main(process.argv.slice(2), (text) => process.stdout.write(text)).then(
  // Exit as soon as the output is flushed, because Node can wait forever for a socket that was reset at an unlucky
  // moment.
  (status) => process.stdout.write('', () => process.exit(status)),
  (error) => {
    console.error(error);
    process.exitCode = 1;
  },
);
