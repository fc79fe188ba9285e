/** The log format of the commands that open and update accounts. */
import {
  LoggedGrantField,
  LogRecordField,
  OpenAccountField,
  UpdateAccountField,
} from '../../proto/generated/fields-v1';
import { type GrantTerms, MAX_GRANT_PRIORITY } from '../grants/grant-terms';
import { hasLabels, type LabelChange } from '../labels/labels';
import { decodeLabelChange, decodeLabels, encodeLabelChange, encodeLabels } from '../labels/labels-codec';
import { decodeSpendingSetting, encodeSpendingSetting } from '../spending/spending-codec';
import { type LimitSpec, type OpenAccountCommand, type UpdateAccountCommand } from '../commands/commands';
import { FREEZES, SIDES } from '../commands/freezes';
import {
  MALFORMED,
  type CommandCodec,
  blob,
  choice,
  long,
  optional,
  optionalBytes,
  optionalChoice,
  optionalMessage,
  recordCodec,
  safeUint,
  text,
  uint,
  validatedField,
} from './message-codec';

/** The log stores each balance limit in two fields, and an account as either a name or a handle. */
type Stored<C> = Omit<C, 'kind' | 'guard' | 'min' | 'max' | 'account' | 'spendingLimits'> &
  Pick<UpdateAccountCommand, 'spendingLimits'> &
  Record<'minKind' | 'maxKind', LimitSpec['kind'] | undefined> &
  Record<'minBalance' | 'maxBalance', string>;

const initialLimit = choice(['default', 'none', 'given']);
/** Unlike OpenAccount, UpdateAccount can leave a limit unchanged. */
const changedLimit = choice([undefined, 'none', 'given', 'default']);
const spendingSetting = optionalMessage({ encode: encodeSpendingSetting, decode: decodeSpendingSetting });

const GRANT = recordCodec<GrantTerms>(LoggedGrantField, {
  owner: text,
  expiresAt: optional(safeUint, 0),
  priority: validatedField(uint, (priority) => priority <= MAX_GRANT_PRIORITY),
});

const OPENING = recordCodec<Stored<OpenAccountCommand>>(OpenAccountField, {
  name: text,
  ledger: text,
  minKind: initialLimit,
  maxKind: initialLimit,
  minBalance: text,
  maxBalance: text,
  userData: long,
  metadata: blob,
  importedTime: optional(safeUint, 0),
  spendingLimits: spendingSetting,
  grant: optionalMessage(GRANT),
  labels: optionalBytes(encodeLabels, (bytes) => unlessEmpty(decodeLabels(bytes)?.own)),
});

const UPDATE = recordCodec<Stored<UpdateAccountCommand> & { account: string; handle: number }>(UpdateAccountField, {
  account: text,
  handle: uint,
  minKind: changedLimit,
  maxKind: changedLimit,
  minBalance: text,
  maxBalance: text,
  closed: choice([undefined, true, false]),
  frozen: optionalChoice(FREEZES),
  spendingLimits: spendingSetting,
  freezeLocked: optionalChoice([true, false]),
  limitsLocked: optionalChoice([true, false]),
  keptSide: optionalChoice(SIDES),
  labels: optionalBytes(encodeLabelChange, (bytes) => unlessEmpty(decodeLabelChange(bytes))),
});

export const OPEN_ACCOUNT_CODEC: CommandCodec<'open_account'> = {
  field: LogRecordField.OPEN_ACCOUNT,
  encode: ({ min, max, ...rest }) =>
    OPENING.encode({ minKind: min.kind, maxKind: max.kind, minBalance: textOf(min), maxBalance: textOf(max), ...rest }),
  decode(bytes) {
    const stored = OPENING.decode(bytes);
    if (!stored) return undefined;
    const { minKind, maxKind, minBalance, maxBalance, spendingLimits, ...rest } = stored;
    const min = limitOf(minKind, minBalance);
    const max = limitOf(maxKind, maxBalance);
    if (!min || !max || min === MALFORMED || max === MALFORMED || spendingLimits === 'chart') return undefined;
    return { kind: 'open_account', min, max, spendingLimits, ...rest };
  },
};

export const UPDATE_ACCOUNT_CODEC: CommandCodec<'update_account'> = {
  field: LogRecordField.UPDATE_ACCOUNT,
  encode({ account, min, max, ...rest }) {
    const [name, handle] = 'name' in account ? [account.name, 0] : ['', account.handle];
    const limits = { minKind: min?.kind, maxKind: max?.kind, minBalance: textOf(min), maxBalance: textOf(max) };
    return UPDATE.encode({ account: name, handle, ...limits, ...rest });
  },
  decode(bytes) {
    const stored = UPDATE.decode(bytes);
    if (!stored) return undefined;
    const { account: name, handle, minKind, maxKind, minBalance, maxBalance, ...rest } = stored;
    const min = limitOf(minKind, minBalance);
    const max = limitOf(maxKind, maxBalance);
    if (min === MALFORMED || max === MALFORMED || (name === '') === (handle === 0)) return undefined;
    return { kind: 'update_account', account: name === '' ? { handle } : { name }, min, max, ...rest };
  },
};

function textOf(limit: LimitSpec | undefined): string {
  return limit?.kind === 'given' ? limit.text : '';
}

function limitOf(kind: LimitSpec['kind'] | undefined, text: string): LimitSpec | undefined | typeof MALFORMED {
  if ((kind === 'given') !== (text !== '')) return MALFORMED;
  return kind === 'given' ? { kind, text } : kind && { kind };
}

function unlessEmpty<T extends LabelChange>(labels: T | undefined): T | undefined | typeof MALFORMED {
  return labels === undefined ? MALFORMED : hasLabels(labels) ? labels : undefined;
}
