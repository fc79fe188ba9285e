/** The `token create`, `token list` and `token revoke` commands, which manage access keys. */
import { type Command } from 'commander';
import { timeText } from '../output';
import { type Session } from '../session';

export function addTokenCommands(program: Command, session: () => Session): void {
  const token = program
    .command('token')
    .description('manage access keys, for people and services without certificates');
  token
    .command('create')
    .description('create an access key; it is shown only once')
    .argument('<name>', 'owner of the key: the name that the policy grants permissions to')
    .action((name: string) => create(session(), name));
  token
    .command('list')
    .description('list the valid access keys')
    .action(() => list(session()));
  token
    .command('revoke')
    .description('revoke an access key immediately on all nodes')
    .argument('<name>', 'name of the key')
    .action((name: string) => revoke(session(), name));
}

async function create(session: Session, name: string): Promise<void> {
  const key = await session.withClient((client) => client.createAccessKey(name));
  if (session.output.json) return session.output.document({ name, key });
  // The key is the only output on stdout, so that it can be redirected to a file.
  session.output.line(key);
  session.output.note('Save this key now. It will not be shown again.');
}

async function list(session: Session): Promise<void> {
  const keys = await session.withClient((client) => client.accessKeys());
  session.output.list(
    { keys },
    ['name', 'created', 'by'],
    keys.map(({ name, createdAt, createdBy }) => [name, timeText(createdAt), createdBy]),
  );
}

async function revoke(session: Session, name: string): Promise<void> {
  await session.withClient((client) => client.revokeAccessKey(name));
  session.output.record({ revoked: name }, [['revoked', name]]);
}
