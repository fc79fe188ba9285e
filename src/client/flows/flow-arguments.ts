/** Validators for the arguments of sends and of whole transactions. */
import { amount, flag, name, TRANSFER_FIELDS } from '../arguments';
import { defined, type Fields, listOf, objectOf, oneOf } from '../shape';
import {
  type FlowInput,
  type FollowUpInput,
  type SendDestination,
  type SendInput,
  type SendSource,
  type SettleInput,
} from './flow-types';

const { id, code, userData, metadata, effectiveTime, timeZone, labels, timeoutMs, ledger, keepRest } = TRANSFER_FIELDS;
const dryRun = defined(flag);

const DETAIL_FIELDS = { code, userData, metadata, effectiveTime, timeZone, labels, returnBalances: flag };
const FLOW_FIELDS: Fields<FlowInput> = { ...DETAIL_FIELDS, id, if: TRANSFER_FIELDS.if, dryRun, force: flag };

const bound = defined(amount);
const share = defined(name);

const hints = { idempotencykey: 'id', requestid: 'id', conditions: 'if' };

const from = listOf(
  objectOf<SendSource>('a source', { account: name, max: bound, keep: bound, grants: flag }, { required: ['account'] }),
);
const to = listOf(
  objectOf<SendDestination>(
    'a destination',
    { account: name, amount: bound, share, max: bound, upTo: bound },
    { required: ['account'] },
  ),
);

export const sendInput = objectOf<SendInput>(
  'a send',
  { ...FLOW_FIELDS, amount, from, to, pending: defined(flag), timeoutMs, ledger },
  { required: ['amount', 'from', 'to'], hints },
);

export const followUpInput = objectOf<FollowUpInput>(
  'a post, void or reversal',
  {
    ...FLOW_FIELDS,
    amount: bound,
    ledger: name,
    share,
    divide: oneOf('proportional', 'in_order', 'per_payee'),
    keepRest,
  },
  { hints: { ...hints, currency: 'ledger' } },
);

export const settleInput = objectOf<SettleInput>(
  'a settlement',
  { ...DETAIL_FIELDS, cost: amount, from, to, dryRun },
  { required: ['cost'], hints: { amount: 'cost', id: "The id is derived from the reservation's id." } },
);
