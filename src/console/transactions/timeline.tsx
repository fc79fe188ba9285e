import { type Transfer } from '../api/types';
import { Badge, Id, Time } from '../ui/values';
import { type Payment } from './payment';
import { Totals } from './transaction-table';
import { groupTransfers, timeOf } from './transfer-groups';

const EVENT_LABELS: Readonly<Record<Transfer['kind'], string>> = {
  plain: 'Paid',
  pending: 'Put on hold',
  post: 'Captured',
  void: 'Voided',
  reversal: 'Refunded',
  adjust: 'Hold changed',
  expiry: 'Hold expired',
};

export function Timeline({ payment: { id, transfers, holdEvents, refunds } }: { payment: Payment }) {
  const laterEvents = [...holdEvents, ...refunds].sort((a, b) => a.timestamp - b.timestamp);
  const expiringHold = transfers.find(
    ({ hold }) => hold?.expires_at && ['pending', 'expired'].includes(hold.status),
  )?.hold;
  return (
    <ol class="timeline">
      {[{ id, href: '', transfers }, ...groupTransfers(laterEvents)].map((group, i) => {
        const first = group.transfers[0]!;
        return (
          <li key={i} class={first.result === 'ok' ? undefined : 'refused'}>
            <div>
              <strong>{first.result === 'ok' ? EVENT_LABELS[first.kind] : 'Refused'}</strong>{' '}
              {i > 0 && <Id id={group.id} href={group.href} />}
              {group.transfers.some(({ force }) => force) && <Badge tone="warning">Forced</Badge>}
              <small>
                <Time micros={timeOf(first)} />
                {first.subject !== null && ` by ${first.subject}`}
              </small>
            </div>
            <span class="totals">
              <Totals transfers={group.transfers} />
            </span>
          </li>
        );
      })}
      {expiringHold?.expires_at && (
        <li class={expiringHold.status}>
          <div>
            <strong>{expiringHold.status === 'pending' ? 'Hold expires' : EVENT_LABELS.expiry}</strong>
            <small>
              <Time micros={expiringHold.expires_at} />
            </small>
          </div>
        </li>
      )}
    </ol>
  );
}
