/** The `policy get`, `policy set` and `policy remove` commands, which manage the access policy. */
import { readFile } from 'node:fs/promises';
import { type Command } from 'commander';

import { type Session } from '../session';
import { UsageError } from '../terminal';

export function addPolicyCommands(program: Command, session: () => Session): void {
  const policy = program.command('policy').description('manage the access policy of the cluster');
  policy
    .command('get')
    .description('print the policy')
    .action(() => showPolicy(session()));
  policy
    .command('set')
    .description('replace the policy; a policy that would lock out all administrators is refused')
    .argument('<file>', 'policy file, with lines such as "p, root, *, admin"')
    .action((file: string) => setPolicy(session(), file));
  policy
    .command('remove')
    .description('remove the policy, after which only root may do more than read health and metrics')
    .action(() => removePolicy(session()));
}

async function showPolicy(session: Session): Promise<void> {
  const policy = await session.withClient((client) => client.accessPolicy());
  if (session.output.json) return session.output.document({ policy });
  if (policy === '') session.output.note('There is no policy.');
  // Print the policy exactly as it was set, so that it can be edited and set again.
  else session.output.line(policy.replace(/\n$/, ''));
}

async function setPolicy(session: Session, file: string): Promise<void> {
  const policy = await readFile(file, 'utf8').catch((error: unknown) => {
    throw new UsageError(`${file}: ${(error as Error).message}`);
  });
  if (policy.trim() === '') throw new UsageError(`${file} is empty. To remove the policy, run: ledger policy remove`);
  await session.withClient((client) => client.setAccessPolicy(policy));
  session.output.record({ set: true }, [['set', file]]);
}

async function removePolicy(session: Session): Promise<void> {
  await session.withClient((client) => client.setAccessPolicy(''));
  session.output.record({ removed: true }, [['removed', 'the policy']]);
}
