import { type Transfer } from '../api/types';
import { Id, Time } from '../ui/values';
import { type Payment } from './payment';
import { Totals } from './transaction-table';
import { groupTransfers, timeOf } from './transfer-groups';

const EVENTS: Readonly<Record<Transfer['kind'], string>> = {
  plain: 'Paid',
  pending: 'Put on hold',
  post: 'Captured',
  void: 'Voided',
  reversal: 'Refunded',
  adjust: 'Hold changed',
  expiry: 'Hold expired',
};

export function Timeline({ payment: { id, transfers, holdEvents, refunds } }: { payment: Payment }) {
  const later = [...holdEvents, ...refunds].sort((a, b) => a.timestamp - b.timestamp);
  const expiring = transfers.find(({ hold }) => hold?.expires_at && ['pending', 'expired'].includes(hold.status))?.hold;
  return (
    <ol class="timeline">
      {[{ id, href: '', transfers }, ...groupTransfers(later)].map((group, i) => {
        const first = group.transfers[0]!;
        return (
          <li key={i} class={first.result === 'ok' ? undefined : 'refused'}>
            <div>
              <strong>{first.result === 'ok' ? EVENTS[first.kind] : 'Refused'}</strong>{' '}
              {i > 0 && <Id id={group.id} href={group.href} />}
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
      {expiring?.expires_at && (
        <li class={expiring.status}>
          <div>
            <strong>{expiring.status === 'pending' ? 'Hold expires' : EVENTS.expiry}</strong>
            <small>
              <Time micros={expiring.expires_at} />
            </small>
          </div>
        </li>
      )}
    </ol>
  );
}
