/** Reads of history that was booked long after its dates, by a team west of UTC. */
import { ledger } from '../cli/ledger/run-command';
import { node } from './statements-node';

const environment = { LEDGER_TIME_ZONE: 'America/Los_Angeles' };
const run = (...args: string[]) => ledger(['--addr', node.address, '--timeout', '60s', ...args], { environment });
const runLine = (line: string) => run(...line.split(' '));

export function movedHistoryTests(): void {
  beforeAll(async () => {
    const sent = await runLine('send 9 --id old --ledger USD --from till --to fees --effective-time 2024-05-31T23:00');
    expect(sent).toMatchObject({ exitCode: 0 });
  });

  test.each(['balance fees', 'totals fees --ledger USD'])('%s points to the effective time', async (command) => {
    const notesOf = async (flags: string) => (await runLine(`${command} ${flags}`)).stderr;
    expect(await notesOf('--before 2024-06-01')).toContain('With --by effective, the balance is 9.00.');
    for (const flags of ['--before 2024-05-01', '--before 2024-06-01 --by effective', '--at 2200-01-01'])
      expect(await notesOf(flags)).not.toContain('--by');
  });

  test.each([
    ['lookup old', '2024-06-01T06:00:00'],
    ['transfers --account fees', '2024-05-31T23:00:00.000000-07:00'],
  ])('%s shows the effective time', async (command, time) => {
    expect((await runLine(command)).stdout).toMatch(new RegExp(`effective at[^]*${time}`));
  });

  test('SQL ends a month where the other commands do', async () => {
    const sql = `SELECT effective_balance_before('fees', '2024-06-01'), '2024-06-01'::timestamptz`;
    const rowIn = async (...zone: string[]) =>
      JSON.parse((await run('sql', sql, '--output', 'json', ...zone)).stdout).rows[0];
    const { rows } = await node.client.sql('SHOW TimeZone');
    expect(await rowIn()).toEqual(['9.00', '2024-06-01 00:00:00-07']);
    expect(await rowIn('--time-zone', 'UTC-8')).toEqual(['9.00', '2024-06-01 00:00:00-08']);
    expect(await rowIn('--time-zone', 'Asia/Kolkata')).toEqual(['0', '2024-06-01 00:00:00+05:30']);
    expect((await node.client.sql('SHOW TimeZone')).rows).toEqual(rows);
  });
}
