/** The transfers that a send, or a post, void or reversal of a whole transaction, stands for. */
import { type ReferringCommand, type TransferCommand } from '../../../src/ledger/commands/commands';
import { type SplitCommand, type SplitRequest } from '../../../src/ledger/commands/split-command';
import { SideBit } from '../../../src/ledger/codecs/transfer-fields';
import { type Facts } from './facts';
import { legsOfFollowUp } from './follow-ups';
import { withCoveringLegs, withOwnersLegs } from './grants';
import { legsOfSend } from './sends';
import { legsOfSettlement } from './settlements';

type AnyTransfer = TransferCommand | ReferringCommand;

/** Returns the transfers, or the reason why the request is refused as a whole. Amounts must fit the ledger's scale. */
export function transfersOf(
  facts: Facts,
  request: SplitRequest,
  records: readonly SplitCommand[],
  time: number,
): AnyTransfer[] | string {
  const { order, ledger, code, userData, metadata, effectiveTime, labels } = request;
  const isSettlement = order.action === 'send' && order.settles !== undefined;
  const isSingle = order.action === 'reverse' && order.isSingle;
  const computed =
    order.action === 'send'
      ? (isSettlement ? legsOfSettlement : legsOfSend)(facts, request, order, time)
      : legsOfFollowUp(facts, request, order, time);
  if (typeof computed === 'string') return computed;
  const legs = withOwnersLegs(facts, request, withCoveringLegs(facts, request, computed));
  return legs.map((leg, index) => {
    const conditions = request.conditions.filter(({ test }) =>
      test === 'version' ? index === 0 : index === legs.length - 1,
    );
    const group = { id: request.id, index, size: legs.length };
    const isUnforced = (side: 'debit' | 'credit') =>
      request.unforcedAccounts?.has((leg[side] as { name: string }).name);
    return {
      ...leg,
      unforcedSides: (isUnforced('debit') ? SideBit.debit : 0) + (isUnforced('credit') ? SideBit.credit : 0),
      id: isSingle && leg.kind === 'refer' && leg.action === 'reverse' ? request.id : records[index]!.id,
      isLeg: true,
      force: request.force && (!isSettlement || leg.kind === 'transfer'),
      group,
      ledger,
      code,
      userData,
      metadata,
      effectiveTime,
      labels,
      conditions,
    };
  });
}
