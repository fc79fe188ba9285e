/** The projection can advance between choosing a page's position and reading the page. */
import { AccountNames } from '../../../src/projection/history/account-names';
import { rangeIn } from '../../../src/projection/history/query-range';
import { EmbeddedHistory } from '../../../src/projection/history/embedded-history';
import { readTransfersIn } from '../../../src/projection/history/transfer-page';
import { transfer, update } from '../../ledger/ledger-under-test';
import { makeTestDatabase } from '../databases';
import { History } from '../history';
import { account, ledger } from '../random-history';
import { RunningProjector } from '../running-projector';

test("the closing balance uses the minimum at the page's position", async () => {
  const history = new History();
  history.switchRules();
  history.appendCommands(ledger('USD', 2, {}), account('a', 'USD', 'none'), account('b', 'USD', 'none'));
  const steps = [
    transfer({ id: 'pay', from: 'b', to: 'a', amount: '10' }),
    update('a', { min: '-5' }),
    update('a', { min: '-7' }),
  ];
  const positions = steps.map((command) => {
    history.appendCommands(command);
    return { index: history.lastIndex, offset: history.state.nextOffset - 1 };
  });
  const place = await makeTestDatabase('postgres');
  const projector = new RunningProjector(place, history);
  await projector.reaches(history.lastIndex);
  await projector.stop();
  const [connection, database] = [await place.open(), new EmbeddedHistory()];
  database.use(connection);
  try {
    const source = { database, group: 0, names: new AccountNames(), isLate: () => false };
    const query = { kind: 'transfers', by: 'posting', account: 1, newestFirst: true, limit: 20 } as const;
    const available = [];
    for (const position of positions) {
      const { page } = await readTransfersIn(source, query, rangeIn({ position, firstShifted: Infinity }, query));
      available.push(page.closing?.available);
    }
    expect(available).toEqual([null, '15.00', '17.00']);
  } finally {
    await connection.close();
    await place.remove();
  }
});
