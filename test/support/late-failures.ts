/** Tests that fail on purpose. Only integration/final-audit.test.ts runs them. */
import { lateFailures } from './final-audit';

const note = (place: string): void => void lateFailures!.push(new Error(`noted in ${place}`));
const expectNoneLeft = (): void => expect(lateFailures).toHaveLength(0);

test('fails by itself', () => note('a test'));

describe('with afterEach', () => {
  afterEach(() => note('afterEach'));
  test('fails in its tear-down', expectNoneLeft);
});

describe('with afterAll', () => {
  afterAll(() => note('afterAll'));
  test('passes, although the file fails', expectNoneLeft);
});

test('is not blamed for an earlier failure', expectNoneLeft);
