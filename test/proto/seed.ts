import { testSeed } from '../support/test-seed';

/**
 * The seed for this run's random tests: PROTO_SEED or a random one. It is printed with the command to reproduce the
 * run.
 */
export const SEED = testSeed('PROTO_SEED');

process.stderr.write(`to repeat: PROTO_SEED=${SEED} npx jest test/proto\n`);
