import { testSize } from '../support/test-size';
import { scenariosOf, testScenarios, useDrivers } from './scenario-suite';

// The blocking client calls the asynchronous one, and the scenarios of the other files use each of them.
const drivers = useDrivers((['blocking', 'asyncio'] as const).slice(0, testSize(1, 2)));

describe.each([4, 1].slice(0, testSize(1, 2)))('every client, with %i ledger partitions,', (partitions) =>
  testScenarios(drivers, partitions, scenariosOf('calm')),
);
