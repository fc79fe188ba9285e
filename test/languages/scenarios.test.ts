import { testSize } from '../support/test-size';
import { scenariosOf, testScenarios, useDrivers } from './scenario-suite';

const drivers = useDrivers();
// The blocking client calls the asynchronous one, so by day only the disturbing scenarios use each of them.
const calmDrivers = () => drivers.filter(({ name }) => name !== 'python-asyncio' || testSize(0, 1) > 0);

describe.each([4, 1].slice(0, testSize(1, 2)))('every client, with %i ledger partitions,', (partitions) =>
  testScenarios(calmDrivers, partitions, scenariosOf('calm')),
);

describe.each([1, 4].slice(0, testSize(1, 2)))('every disturbed client, with %i ledger partitions,', (partitions) =>
  testScenarios(() => drivers, partitions, scenariosOf('disturbing')),
);
