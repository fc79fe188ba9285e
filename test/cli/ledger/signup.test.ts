import { InMemoryCluster } from '../../client/in-memory-cluster';
import { ledger, matching } from './run-command';

let cluster;

beforeEach(async () => {
  cluster = await InMemoryCluster.start(1);
});

afterEach(async () => {
  await cluster.close();
  expect(cluster.unexpectedErrors).toEqual([]);
});

const signup = (args, options) => ledger(['--addr', cluster.addresses.join(','), 'signup', ...args], options);
const lines = ({ stdout }) => stdout.split('\n').filter((line) => line !== '');

test('a name goes to the first caller that requests it', async () => {
  const answer = await signup([], { stdin: 'bob\n\n alice \nbob\n' });
  expect(lines(answer)).toEqual([
    matching(/^0:\d+ \w{27} bob ✅$/),
    matching(/^0:\d+ \w{27} alice ✅$/),
    matching(/^0:-?\d+ \w{27} bob ❌$/),
  ]);
  expect(answer).toMatchObject({ exitCode: 1, stderr: matching('name_taken: one name is taken') });
});

test('a retried request gets the same response', async () => {
  const first = await signup(['bob']);
  const id = first.stdout.split(' ')[1];
  expect(await signup(['bob', '--request-id', id])).toMatchObject({ exitCode: 0, stdout: first.stdout });
  expect(await signup(['bob', 'ann', '--request-id', id])).toMatchObject({ exitCode: 2 });
});
