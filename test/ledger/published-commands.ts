import { type AccountingCommand } from '../../src/ledger/accounting/accounting-commands';
import { u128ToBytes, i128ToBytes } from '../../src/ledger/commands/amounts';
import {
  type AccountRef,
  type AmountSpec,
  type Command,
  type CrossTransferCommand,
  type DeleteConsumerCommand,
  type UpdateConsumerCommand,
  type WebhookCommand,
} from '../../src/ledger/codecs/command-codec';
import { type TransferId } from '../../src/ledger/commands/identifiers';

/** Converts a command to the message defined by the published .proto file. */
export function published(command: Command): object {
  if (command.kind === 'create_ledger') {
    const { code, scale, rounding, autoOpen: auto_open, defaultMinBalance: min, defaultMaxBalance: max } = command;
    return {
      create_ledger: {
        code,
        scale,
        rounding,
        auto_open,
        default_min_balance: limitBytes(min),
        default_max_balance: limitBytes(max),
      },
    };
  }
  if (command.kind === 'open_account') {
    const { name, ledger, min, max, metadata } = command;
    const kinds = ['default', 'none', 'given'];
    return {
      open_account: {
        name,
        ledger,
        min_kind: kinds.indexOf(min.kind),
        max_kind: kinds.indexOf(max.kind),
        min_balance: min.kind === 'given' ? min.text : '',
        max_balance: max.kind === 'given' ? max.text : '',
        user_data: command.userData.toString(),
        metadata,
        imported_time: command.importedTime ?? 0,
      },
    };
  }
  if (command.kind === 'update_account') {
    const { account, min, max, closed } = command;
    const kinds = ['keep', 'none', 'given', 'default'];
    return {
      update_account: {
        ...('name' in account ? { account: account.name } : { handle: account.handle }),
        min_kind: kinds.indexOf(min?.kind ?? 'keep'),
        max_kind: kinds.indexOf(max?.kind ?? 'keep'),
        min_balance: min?.kind === 'given' ? min.text : '',
        max_balance: max?.kind === 'given' ? max.text : '',
        closed: closed === undefined ? 0 : closed ? 1 : 2,
      },
    };
  }
  if (command.kind === 'expire_hold') return { expire_hold: {} };
  if (command.kind === 'set_dedup_age') return { set_dedup_age: { age_ms: command.ageMs } };
  if (command.kind === 'revoke_access_key') return { revoke_access_key: { name: command.name } };
  if (command.kind === 'set_access_policy') return { set_access_policy: { policy: command.policy } };
  if (command.kind === 'create_stream') {
    return { create_stream: { name: command.name, partitions: command.partitions } };
  }
  if (command.kind === 'delete_stream') return { delete_stream: { name: command.name } };
  if (command.kind === 'place_group') return { place_group: { group: command.group, members: command.members } };
  if (command.kind === 'commit_positions') {
    const { consumer, stream } = command;
    const positions = command.positions.map(({ partition, epoch, nextOffset }) => ({
      partition,
      epoch,
      next_offset: nextOffset,
    }));
    return { commit_positions: { consumer, stream, positions } };
  }
  if (command.kind === 'create_access_key') {
    const { name, hash, createdBy: created_by } = command;
    return { create_access_key: { name, hash, created_by } };
  }
  if (command.kind === 'transfer' || command.kind === 'refer') return publishedTransfer(command);
  return publishedByName(command as Parameters<typeof publishedByName>[0]);
}

function limitBytes(limit: bigint | undefined): Buffer {
  return limit === undefined ? Buffer.alloc(0) : i128ToBytes(limit);
}

function publishedAccounting(command: AccountingCommand): object {
  if (command.kind === 'set_chart') {
    const { ledger, strict, revision } = command;
    const entries = command.entries.map(({ pattern, type, autoOpen, defaultMinBalance, defaultMaxBalance }) => ({
      pattern,
      type: type.toUpperCase(),
      auto_open: autoOpen,
      default_min_balance: limitBytes(defaultMinBalance),
      default_max_balance: limitBytes(defaultMaxBalance),
    }));
    return { set_chart: { ledger, strict, entries, revision } };
  }
  const { kind, ...fields } = command;
  return { [kind]: 'totals' in fields ? { ...fields, totals: fields.totals.map(String) } : fields };
}

/** Converts the commands whose field names nearly match those in the .proto file. */
function publishedByName(
  command: CrossTransferCommand | WebhookCommand | UpdateConsumerCommand | DeleteConsumerCommand | AccountingCommand,
): object {
  if (command.kind === 'set_chart' || command.kind === 'close_period' || command.kind === 'seal_period') {
    return publishedAccounting(command);
  }
  if (command.kind === 'create_webhook') {
    const { kind, createdBy: created_by, from, ...fields } = command;
    return { [kind]: { ...fields, created_by, from: from === undefined ? 0 : from + 1 } };
  }
  if (command.kind === 'delete_webhook' || command.kind === 'report_webhook' || command.kind === 'delete_consumer') {
    const { kind, ...fields } = command;
    return { [kind]: fields };
  }
  if (command.kind === 'update_consumer') {
    const { consumer, stream, isAdoption: is_adoption, replacesMaxAge: replaces_max_age, maxAgeMs = -1 } = command;
    const filter = command.filter && { ...command.filter, event_types: command.filter.eventTypes };
    const settings = { is_adoption, replaces_max_age, max_age_ms: maxAgeMs + 1, kept_lists: command.keptLists };
    return { update_consumer: { consumer, stream, filter, ...settings } };
  }
  if (command.kind === 'update_webhook') {
    const { kind, replacesFilter: replaces_filter, batchSize: batch_size, keptLists: kept_lists, ...fields } = command;
    return { [kind]: { ...fields, replaces_filter, batch_size, kept_lists } };
  }
  if (command.kind === 'rotate_webhook_secret') {
    const { kind, overlapMs: overlap_ms, ...fields } = command;
    return { [kind]: { ...fields, overlap_ms } };
  }
  return publishedCrossTransfer(command);
}

function publishedCrossTransfer(command: CrossTransferCommand): object {
  switch (command.kind) {
    case 'start_crossing': {
      const { from, to, transfer, reversed = 0, multiPayer } = command;
      const group = multiPayer && {
        group_digest: multiPayer.digest,
        ...(multiPayer.proposal && { proposal: multiPayer.proposal }),
      };
      return { start_crossing: { ...publishedTransfer(transfer), from, to, reversed, ...group, ...orderOf(command) } };
    }
    case 'reserve_crossing': {
      const { kind, amount, transfer, ...rest } = command;
      return {
        [kind]: { ...rest, ...orderOf(command), ...publishedTransfer(transfer), amount_minor: u128ToBytes(amount) },
      };
    }
    case 'decide_crossing': {
      const { kind, keepsIdFree, namesTransaction, countsOnce, failedCondition, ...rest } = command;
      return {
        [kind]: {
          ...rest,
          keeps_id_free: keepsIdFree,
          names_transaction: namesTransaction,
          failed_condition: failedCondition,
          counts_once: countsOnce,
        },
      };
    }
    case 'settle_crossing': {
      const { kind, countsOnce, ...rest } = command;
      return { [kind]: { ...rest, counts_once: countsOnce } };
    }
    case 'resolve_crossing': {
      const { kind, amount, transfer, ...rest } = command;
      return { [kind]: { ...rest, ...(transfer && publishedTransfer(transfer)), amount_minor: u128ToBytes(amount) } };
    }
    default: {
      const { kind, ...fields } = command;
      return { [kind]: fields };
    }
  }
}

type OrderFields = Pick<
  Extract<Command, { kind: 'start_crossing' }>,
  | 'isTentative'
  | 'allowance'
  | 'follows'
  | 'isCancelled'
  | 'isOrdered'
  | 'isLocal'
  | 'isRetry'
  | 'available'
  | 'payeeLedger'
  | 'payeeAllowance'
>;

function orderOf(fields: OrderFields): object {
  const { isTentative, allowance, follows, isCancelled, isOrdered, available } = fields;
  return {
    is_tentative: isTentative,
    allowance_minor: allowance === undefined ? undefined : u128ToBytes(allowance),
    follows: follows === undefined ? undefined : follows + 1,
    is_cancelled: isCancelled,
    is_ordered: isOrdered,
    is_local: fields.isLocal,
    is_retry: fields.isRetry,
    available_minor: available === undefined ? undefined : u128ToBytes(available),
    payee_ledger: fields.payeeLedger,
    payee_allowance_minor: fields.payeeAllowance === undefined ? undefined : u128ToBytes(fields.payeeAllowance),
  };
}

type AnyTransfer = Extract<Command, { kind: 'transfer' | 'refer' }>;

function publishedTransfer(command: AnyTransfer): object {
  const { id, debit, credit, amount, group } = command;
  return {
    transfer: {
      ...named('', id),
      ...account('debit', debit),
      ...account('credit', credit),
      ...amountOf(amount),
      ledger: command.ledger,
      code: command.code,
      user_data: command.userData.toString(),
      metadata: command.metadata,
      ...kindOf(command),
      effective_time: command.effectiveTime ?? 0,
      imported_time: command.importedTime ?? 0,
      ...(group && { ...named('group_', group.id), group_index: group.index, group_size: group.size }),
    },
  };
}

function kindOf(command: AnyTransfer): object {
  if (command.kind === 'transfer') return { flags: command.flags, timeout_ms: command.timeoutMs ?? 0 };
  const { action, to } = command;
  if (action === 'reverse') return to.kind === 'uuid' ? { reverses: to.bytes } : { reverses_text_id: to.text };
  return { flags: action === 'post' ? 2 : 4, ...named('pending_', to) };
}

function account(side: string, ref: AccountRef | undefined): object {
  if (ref === undefined) return {};
  return 'name' in ref ? { [`${side}_account`]: ref.name } : { [`${side}_handle`]: ref.handle };
}

function amountOf(amount: AmountSpec | undefined): object {
  if (amount === undefined) return {};
  return 'text' in amount ? { amount: amount.text } : { amount_minor: u128ToBytes(amount.minor) };
}

function named(prefix: string, id: TransferId): object {
  return id.kind === 'uuid' ? { [`${prefix}id`]: id.bytes } : { [`${prefix}text_id`]: id.text };
}
