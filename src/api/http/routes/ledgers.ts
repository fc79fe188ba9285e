/** `/api/v1/ledgers`: creates ledgers. */
import { formatMinor } from '../../../ledger/commands/amounts';
import { type LedgerView } from '../../../ledger/reader';
import { ResultCode, resultInfo } from '../../../ledger/commands/result-codes';
import { type LedgerSpec } from '../../../proto/ledger-v1';
import { createLedgerCommand } from '../../../service/ledger/account-item';
import { errorForResult, refusalInfo } from '../../../service/errors';
import { singleOutcome, ItemError } from '../../../service/ledger/item-error';
import { type Limits } from '../../../group/limits';
import { readAt } from '../../../service/ledger/reads';
import { submitItems } from '../../../service/ledger/submit-items';
import {
  isNull,
  type JsonObject,
  optionalFlag,
  optionalInteger,
  optionalText,
  parseObject,
  refuseUnknownFields,
} from '../body';
import { ok, type Reply } from '../reply';
import { NO_PARAMETERS } from '../query';
import { endpoint, type HttpRequest, type Methods } from '../router';
import { REPLAYED } from './transfers';
import { type Backend } from '../../../service/backend';

/** Rounding modes, indexed by their number in ledger.proto. */
const ROUNDINGS = ['reject', 'half_up'] as const;
const FIELDS = [
  ...['code', 'scale', 'auto_open', 'rounding'],
  ...['default_min_balance', 'default_no_min_balance', 'default_max_balance'],
];

export function ledgerRoutes(node: Backend, limits: Limits): Record<string, Methods> {
  return { '/api/v1/ledgers': { POST: endpoint(NO_PARAMETERS, (request) => createLedger(node, limits, request)) } };
}

/** Returns 201 with the ledger, also when the same request created it before. */
async function createLedger(node: Backend, limits: Limits, request: HttpRequest): Promise<Reply> {
  const command = createLedgerCommand(parseLedgerSpec(parseObject(request.body)));
  if (command instanceof ItemError) throw errorForResult(command.info, command.field);
  const { outcomes, position } = await submitItems(node.ledger, limits, [command], 'ledger', request);
  const outcome = singleOutcome(outcomes);
  if (outcome.result !== ResultCode.OK) throw errorForResult(resultInfo(outcome.result));
  // The leader has applied the write; wait until this node has applied it too.
  const { value, position: at } = await readAt(
    node.ledger,
    { level: 'AT_LEAST', token: position.token },
    request.budget,
    (reader) => reader.ledger(command.code),
  );
  if (value === undefined) throw new Error(`The ledger ${command.code} was created but cannot be found.`);
  return ok({ ...ledgerJson(value), ...at }, 201, outcome.replayed ? REPLAYED : {});
}

/** `scale` has no default, because a ledger cannot be changed after it is created. */
function parseLedgerSpec(body: JsonObject): LedgerSpec {
  const scale = optionalInteger(body, 'scale');
  const min = optionalText(body, 'default_min_balance');
  const max = optionalText(body, 'default_max_balance');
  const rounding = optionalText(body, 'rounding') ?? 'reject';
  const spec = {
    code: optionalText(body, 'code') ?? '',
    auto_open: optionalFlag(body, 'auto_open'),
    rounding: (ROUNDINGS as readonly string[]).indexOf(rounding),
    ...(min === undefined ? {} : { default_min_balance: min }),
    default_no_min_balance: optionalFlag(body, 'default_no_min_balance') || isNull(body, 'default_min_balance'),
    ...(max === undefined ? {} : { default_max_balance: max }),
  };
  refuseUnknownFields(body, FIELDS);
  if (scale === undefined) throw errorForResult(refusalInfo('scale_invalid'), 'scale');
  return { ...spec, scale };
}

function ledgerJson(ledger: LedgerView): object {
  const limit = (minor: bigint | undefined): string | null =>
    minor === undefined ? null : formatMinor(minor, ledger.scale);
  return {
    code: ledger.code,
    scale: ledger.scale,
    auto_open: ledger.autoOpen,
    rounding: ledger.rounding,
    default_min_balance: limit(ledger.defaultMinBalance),
    default_max_balance: limit(ledger.defaultMaxBalance),
    created_at: ledger.createdAt,
  };
}
