import { expectNoFalseRefusal, expectTrueItemEndings } from './failing-steps';
import { WRITE_METHODS } from './write-samples';

describe('with one partition', () => {
  const methods = WRITE_METHODS.filter(({ name }) => !name.includes('Partition'));

  test.each(methods)('$name is never refused after its commit', (method) => expectNoFalseRefusal(method, 1));
});

describe('with four partitions', () => {
  // The number of partitions does not change how the other methods write.
  const methods = WRITE_METHODS.filter(
    ({ name }) => !/log\.v1|stream|records|consumer|webhook|AccessKey|Policy/.test(name),
  );
  const batches = methods.filter(({ name }) => /CreateTransfers|SubmitBatches|transfer-batches/.test(name));

  test.each(methods)('$name is never refused after its commit', (method) => expectNoFalseRefusal(method, 4));

  test.each(batches)('no item is paid if $name reports it as not done', expectTrueItemEndings);
});
