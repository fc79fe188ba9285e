import { testSize } from '../../support/test-size';
import { moneyFlowsContract } from './money-flows-contract';

/** The embedded Postgres runs the same statements at a much higher cost. */
const DATABASE = (['server', 'embedded'] as const)[testSize(0, 1)]!;

describe('money flows with one partition', () => moneyFlowsContract(1, DATABASE));
describe('money flows with four partitions', () => moneyFlowsContract(4, 'server'));
