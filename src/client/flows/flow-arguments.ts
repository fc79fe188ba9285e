/** Validators for the arguments of sends and of whole transactions. */
import { amount, flag, name, TRANSFER_FIELDS } from '../arguments';
import { type Fields, listOf, objectOf, oneOf } from '../shape';
import {
  type FlowInput,
  type FollowUpInput,
  type SendDestination,
  type SendInput,
  type SendSource,
} from './flow-types';

const { id, code, userData, metadata, effectiveTime, timeZone, labels, timeoutMs, ledger } = TRANSFER_FIELDS;

const FLOW_FIELDS: Fields<FlowInput> = {
  id,
  code,
  userData,
  metadata,
  effectiveTime,
  timeZone,
  labels,
  if: TRANSFER_FIELDS.if,
  dryRun: flag,
  force: flag,
  returnBalances: flag,
};

const hints = { idempotencykey: 'id', requestid: 'id', conditions: 'if' };

export const sendInput = objectOf<SendInput>(
  'a send',
  {
    ...FLOW_FIELDS,
    amount,
    from: listOf(
      objectOf<SendSource>('a source', { account: name, max: amount, keep: amount }, { required: ['account'] }),
    ),
    to: listOf(
      objectOf<SendDestination>(
        'a destination',
        { account: name, amount, share: name, max: amount },
        { required: ['account'] },
      ),
    ),
    pending: flag,
    timeoutMs,
    ledger,
  },
  { required: ['amount', 'from', 'to'], hints },
);

export const followUpInput = objectOf<FollowUpInput>(
  'a post, void or reversal',
  { ...FLOW_FIELDS, amount, share: name, divide: oneOf('proportional', 'in_order'), keepRest: flag },
  { hints },
);
