// 4. A saga: the steps run in sequence, and each has a compensating step that undoes it.
import { move, openAll } from './databases.mjs';

export async function saga({ say, databases, showBalances }) {
  const [first, second] = await openAll(databases.map(({ url }) => url));
  await second.query('ALTER TABLE accounts ADD CHECK (balance <= 0.50)');
  const steps = [
    { name: 'A -1.00', run: () => move(first, 'A', -1), undo: () => move(first, 'A', 1) },
    { name: 'C +1.00', run: () => move(second, 'C', 1), undo: () => move(second, 'C', -1) },
  ];
  await showBalances('before');
  const done = [];
  for (const step of steps) {
    const error = await step.run().then(
      () => undefined,
      (reason) => reason,
    );
    say(`${step.name}: ${error ? 'refused, C may have 0.50 at most' : 'done'}`);
    if (!error) done.push(step);
    else
      for (const earlier of done.reverse()) {
        await earlier.undo();
        say(`${earlier.name}: taken back`);
      }
  }
  await showBalances('then');
  await Promise.all([first, second].map((database) => database.end()));
}
