import { LEDGER_HELP } from '../../../src/cli/ledger/help';
import { helpNames } from '../../support/help-entries';
import { ledger, matching } from './run-command';

async function usage(args: string): Promise<string> {
  const { exitCode, stdout, stderr } = await ledger(args === '' ? [] : args.split(' '));
  expect({ args, exitCode, stdout }).toEqual({ args, exitCode: 2, stdout: '' });
  expect(stderr).toMatch(/^ledger: .+\n$/);
  return stderr;
}

describe('wrong usage', () => {
  test.each([
    [['transfers', '--account', ''], '--account is empty; give a value, or leave it out'],
    [['transfers', '--account='], '--account is empty'],
    [['transfers', '--ledger', ' '], '--ledger is empty'],
    [['statement', 'A', '--from', ''], '--from is empty'],
    [['sweep', '--prefix', ''], '--prefix is empty'],
    [['consume', '--stream', ''], '--stream is empty'],
    [['webhook', 'update', 'shop', '--account', 'A', '--account', ''], '--account is empty'],
    [['--context', '', 'members'], '--context is empty'],
    [['reverse', 'order', ''], 'the argument <amount> is empty; give a value, or leave it out'],
    [['account', 'freeze', 'A', ''], 'the argument <name> is empty'],
    [['stream', 'describe', ''], 'the argument <name> is empty'],
  ])('an unset variable in %j', async (args, message) => {
    expect(await ledger(args)).toMatchObject({ exitCode: 2, stderr: expect.stringContaining(message) });
  });

  test.each([
    ['', 'name a command'],
    ['nonsense', "unknown command 'nonsense'"],
    ['transfer A B', "missing required argument 'amount'"],
    ['transfer A B 1 2', 'too many arguments'],
    ['transfer A B 1 --effective-time soon', '--effective-time: "soon" is not a valid time'],
    ['transfer A B 1 --effective-time 20240531', 'did you mean 2024-05-31?'],
    ['transfer A B 1 --effective-time 1717113600', 'did you mean 2024-05-31?'],
    ['transfer A B 1 --imported-time 1717157096000', 'did you mean 2024-05-31T12:04:56Z?'],
    ['transfer A B 1 --effective-time 1969-12-31', 'from 1970-03-01 to 2255'],
    ['transfer A B 1 --effective-time 2024-02-30', '--effective-time: "2024-02-30" is not a valid time'],
    ['transfer A B 1 --code -1', '--code'],
    ['hold A B', "missing required argument 'amount'"],
    ['hold A B 1 --expires-in never', '--expires-in: "never"'],
    ['hold A B 1 --expires-in 30', '--expires-in: 30 has no unit: write 30s, 30m or 30ms'],
    ['post', "missing required argument 'hold'"],
    ['void h 1 2', 'too many arguments'],
    ['reverse', "missing required argument 'transfer'"],
    ['lookup', "missing required argument 'id'"],
    ['transaction /nowhere/at-all', 'transaction: '],
    ['transaction', 'it has no transfers'],
    ['account close', "missing required argument 'name'"],
    ['account limits A', '--min-balance, --max-balance or --spending-limit'],
    ['balance', "missing required argument 'name'"],
    ['balance A --nonsense', "unknown option '--nonsense'"],
    ['balance A --consistency perhaps', '--consistency: "perhaps" is none of'],
    ['balance A --consistency at-least', '--token'],
    ['balance A --token x', 'at-least'],
    ['balance A --max-staleness 1s', 'stale'],
    ['balance A --consistency stale --max-staleness soon', '"soon" is not a duration'],
    ['--output xml members', '--output: "xml"'],
    ['--timeout 0 members', '--timeout: "0"'],
    ['--timeout 10 members', 'write 10s'],
    ['--addr nowhere members', 'host:port'],
    ['--addr , members', 'addresses'],
    ['create-ledger EUR --scale 19', '--scale: "19"'],
    ['create-ledger EUR --rounding up', '--rounding: "up"'],
    ['account open', "missing required argument 'name'"],
    ['account open a --user-data -1', '--user-data'],
    ['account list --limit 0', '--limit'],
    ['consume --from x', '--from: "x"'],
    ['bench --only nothing', '--only: "nothing"'],
    ['errors no_such_thing', 'no_such_thing'],
    ['balance A --at soon', '--at: "soon" is not a valid time'],
    ['balance A --at 5 --by chance', '--by: "chance"'],
    ['balance A --by effective', '--by effective needs --at or --before with a time'],
    ['balance A --at 5 --by effective', 'an offset has no effective time'],
    ['watch A --max-staleness 1s', '--max-staleness goes with'],
    ['watch A --consistency stale --token t', '--token goes with'],
    ['lookup x --consistency at-least', '--token'],
    ['account get A --token t', '--token goes with'],
    ['account list --max-staleness 1s', '--max-staleness goes with'],
    ['proof transfer x --consistency at-least', '--token'],
    ['proof', 'name a command'],
    ['statement A --from x', '--from: "x"'],
    ['transfers --side left', '--side: "left"'],
    ['transfer A B 1 --output csv', '--output csv'],
    ['account', 'name a command'],
    ['leader', 'name a command'],
    ['member', 'name a command'],
    ['member add', "missing required argument 'node'"],
    ['member remove x --force', "unknown option '--force'"],
  ])('"%s" is exit 2 with a clear line', async (args, line) => {
    expect(await usage(args)).toContain(line);
  });
});

test('the environment names the cluster unless --addr does', async () => {
  const environment = { LEDGER_ADDR: 'not-an-address' };
  const { exitCode, stderr } = await ledger(['members'], { environment });
  expect({ exitCode, stderr }).toEqual({
    exitCode: 2,
    stderr: matching(/^ledger: LEDGER_ADDR: "not-an-address" is not/),
  });
  const overridden = await ledger(['--addr', 'nor-this', 'members'], { environment });
  expect(overridden.stderr).toContain('--addr: "nor-this"');
});

describe('help', () => {
  test('goes to stdout with exit 0 and names every command', async () => {
    const { exitCode, stdout, stderr } = await ledger(['--help']);
    expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: '' });
    for (const name of [
      'produce',
      'consume',
      'transfer',
      'hold',
      'post',
      'void',
      'reverse',
      'lookup',
      'transaction',
      'balance',
      'account',
      'members',
      'status',
      'bench',
      'errors',
    ]) {
      expect(stdout).toContain(`\n  ${name}`);
    }
    expect(stdout).toContain('Exit status');
  });

  test('has each command and option in exactly one section, with payments first', async () => {
    const names = helpNames((await ledger(['--help'])).stdout);
    expect(names).toEqual([...new Set(Object.values(LEDGER_HELP.sections).flat())]);
    expect(names.slice(0, 8)).toEqual(expect.arrayContaining(['transfer', 'send', 'balance']));
  });

  test('of a command describes only that command', async () => {
    const { stdout } = await ledger(['help', 'transfer']);
    expect(stdout).toContain('the account that pays');
    expect(stdout).not.toContain('Examples:');
  });

  test('includes the version', async () => {
    expect(await ledger(['--version'])).toMatchObject({ exitCode: 0, stdout: matching(/^\d+\.\d+\.\d+/) });
  });
});
