/** Applies the commands that concern no account: those for access control, streams, consumers and webhooks. */
import type { AccessCommand, CatalogCommand, Command, WebhookCommand } from '../commands/commands';
import { OutcomeFlag } from '../records/outcome-row';
import type { ApplyContext } from '../rules/apply-context';
import type { Tables } from '../tables/tables';
import { createAccessKey, revokeAccessKey, setAccessPolicy } from './access-rules';
import { createStream, deleteStream, placeGroup } from './catalog-rules';
import { type MetadataDecision, MetadataResult } from './metadata-result';
import { commitPositions, deleteConsumer, updateConsumer } from './position-rules';
import { setReplication } from './replication';
import { createWebhook, deleteWebhook, reportWebhook, rotateWebhookSecret, updateWebhook } from './webhook-rules';

export type MetadataCommand = AccessCommand | CatalogCommand | WebhookCommand;
type Rule<C> = (command: C, tables: Tables, time: number) => MetadataDecision;

const RULES: { readonly [C in MetadataCommand as C['kind']]: Rule<C> } = {
  create_access_key: createAccessKey,
  revoke_access_key: revokeAccessKey,
  set_access_policy: setAccessPolicy,
  create_stream: createStream,
  delete_stream: deleteStream,
  place_group: placeGroup,
  set_replication: setReplication,
  commit_positions: commitPositions,
  update_consumer: updateConsumer,
  delete_consumer: deleteConsumer,
  create_webhook: createWebhook,
  update_webhook: updateWebhook,
  delete_webhook: deleteWebhook,
  report_webhook: reportWebhook,
  rotate_webhook_secret: rotateWebhookSecret,
};

export function isMetadataCommand(command: Command): command is MetadataCommand {
  return command.kind in RULES;
}

export function applyMetadata(command: MetadataCommand, tables: Tables, context: ApplyContext): void {
  const decision = (RULES[command.kind] as Rule<MetadataCommand>)(command, tables, context.time);
  if (decision === 'replayed') context.writeResult(MetadataResult.OK, OutcomeFlag.REPLAYED);
  else context.writeResult(decision);
}
