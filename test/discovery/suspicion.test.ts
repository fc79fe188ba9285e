import { Suspicions } from '../../src/discovery/suspicion';

test('the time runs from the first suspicion of an incarnation, however often it is suspected again', () => {
  const suspicions = new Suspicions(100);
  suspicions.observe('a', 'suspect', 1, 0);
  suspicions.observe('a', 'suspect', 1, 90);
  expect(suspicions.takeExpired(99)).toEqual([]);
  expect(suspicions.takeExpired(100)).toEqual([{ host: 'a', incarnation: 1 }]);
  expect(suspicions.takeExpired(1_000)).toEqual([]);
});

test('a refutation ends it, and a new suspicion restarts it', () => {
  const suspicions = new Suspicions(100);
  suspicions.observe('a', 'suspect', 1, 0);
  suspicions.observe('a', 'alive', 2, 50);
  expect(suspicions.takeExpired(100)).toEqual([]);
  suspicions.observe('a', 'suspect', 2, 100);
  suspicions.observe('a', 'suspect', 3, 150);
  expect(suspicions.takeExpired(249)).toEqual([]);
  expect(suspicions.takeExpired(250)).toEqual([{ host: 'a', incarnation: 3 }]);
});

test('pauses of this process extend the timeout, and a forgotten member never expires', () => {
  const suspicions = new Suspicions(100);
  suspicions.observe('a', 'suspect', 1, 0);
  suspicions.observe('b', 'suspect', 1, 0);
  suspicions.postpone(5_000);
  suspicions.forget('b');
  expect(suspicions.takeExpired(5_099)).toEqual([]);
  expect(suspicions.takeExpired(5_100)).toEqual([{ host: 'a', incarnation: 1 }]);
});
