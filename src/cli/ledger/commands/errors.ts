/** The `errors` command: explains result names and error reasons. */
import { type Command } from 'commander';
import { explain, explainedNames, type Explanation } from '../errors/explain';
import { type Session } from '../session';
import { UsageError } from '../terminal';

export function addErrorsCommand(program: Command, session: () => Session): void {
  program
    .command('errors')
    .description('explain a result or an error reason, and what to do about it')
    .argument('[name]', 'such as insufficient_funds or OUTCOME_UNKNOWN (default: list all)')
    .action((name?: string) => (name === undefined ? list(session()) : printExplanation(session(), name)));
}

function printExplanation(session: Session, name: string): void {
  const explanation = explain(name);
  if (!explanation)
    throw new UsageError(`errors: there is no result or reason "${name}"; \`ledger errors\` lists them`);
  const { burnsId, meaning, advice, grpc, http } = explanation;
  session.output.record(json(explanation), [
    ['name', explanation.name],
    ['means', meaning],
    ['do', advice],
    ['burns the id', burnsId === undefined ? undefined : burnsId ? 'yes' : 'no'],
    ['gRPC', grpc],
    ['HTTP', http],
    ['a write is', explanation.ending],
  ]);
}

function list(session: Session): void {
  const explanations = explainedNames().map((name) => explain(name)!);
  session.output.list(
    { errors: explanations.map(json) },
    ['name', 'means'],
    explanations.map(({ name, meaning }) => [name, meaning]),
  );
}

function json(explanation: Explanation): object {
  const { grpc = null, http = null, burnsId = null } = explanation;
  return { ...explanation, grpc, http, burnsId };
}
