/** The `signup` command: registers user names that are unique across the cluster. */
import { type Command } from 'commander';
import { type LedgerClient, newKsuid } from '../../../client';
import { LEDGER_OPTION, ledgerToOpenIn } from '../ledger-choice';
import { linesOf } from '../line-splitter';
import { printable } from '../../../text/printable';
import { type Session } from '../session';
import { CommandRefusedError, UsageError } from '../terminal';

interface SignupOptions {
  readonly ledger?: string;
  readonly requestId?: string;
}

export function addSignupCommand(program: Command, session: () => Session): void {
  program
    .command('signup')
    .description('open an account for each user name that is still available')
    .argument('[name...]', 'the names (default: the lines of stdin)')
    .option(...LEDGER_OPTION)
    .option('--request-id <id>', 'retry a request whose response was lost; requires exactly one name')
    .action((names: string[], options: SignupOptions) => signUp(session(), names, options));
}

async function signUp(session: Session, names: readonly string[], options: SignupOptions): Promise<void> {
  if (options.requestId !== undefined && names.length !== 1) {
    throw new UsageError('--request-id is for exactly one name.');
  }
  const takenCount = await session.connected(async (client) => {
    const ledger = await ledgerToOpenIn(client, options.ledger);
    let [count, processed] = [0, 0];
    for await (const name of names.length > 0 ? names : linesFrom(session)) {
      if (name.trim() === '') continue;
      if (!(await signUpOne(session, client, name, ledger, options.requestId))) count += 1;
      session.reportPrinted(++processed, 'names');
    }
    return count;
  });
  if (takenCount > 0)
    throw new CommandRefusedError(
      'name_taken',
      `${takenCount === 1 ? 'one name is' : `${takenCount} names are`} taken`,
    );
}

async function* linesFrom({ terminal }: Session): AsyncGenerator<string> {
  for await (const line of linesOf(terminal.stdin)) yield line.toString('utf8');
}

/**
 * Registers one user name. The account stores the id of the request that opened it, so a retry gives the same result.
 */
async function signUpOne(
  { output }: Session,
  client: LedgerClient<'return'>,
  name: string,
  ledger: string,
  requestId = newKsuid(),
): Promise<boolean> {
  const [outcome] = await client.openAccounts([{ name, ledger, metadata: Buffer.from(requestId) }]);
  const { result, message, offset } = outcome!;
  const success = result === 'ok';
  if (!success && !result.startsWith('exists')) throw new CommandRefusedError(result, `${name}: ${message}`);
  if (output.json) output.document({ requestId, name, success, offset });
  else output.line(`0:${offset} ${requestId} ${printable(name.trim())} ${success ? '✅' : '❌'}`);
  return success;
}
