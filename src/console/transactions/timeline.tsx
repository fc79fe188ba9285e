import { type Transfer } from '../api/types';
import { Badge, Id, Time } from '../ui/values';
import { delayEvents, ordinaryHolds, type Payment } from './payment';
import { Totals } from './transaction-table';
import { groupTransfers, mainTransfers, timeOf } from './transfer-groups';

const EVENT_LABELS: Readonly<Record<Transfer['kind'], string>> = {
  plain: 'Paid',
  pending: 'Put on hold',
  post: 'Captured',
  void: 'Voided',
  reversal: 'Refunded',
  adjust: 'Hold changed',
  expiry: 'Hold expired',
};

export function Timeline({ payment }: { payment: Payment }) {
  const { id, transfers, holdEvents, refunds } = payment;
  const releases = new Set(delayEvents(payment).flatMap((event) => (event.kind === 'void' ? [event.request_id] : [])));
  const laterEvents = [...holdEvents, ...refunds].sort((a, b) => a.timestamp - b.timestamp);
  const expiringHold = ordinaryHolds(payment).find(
    ({ hold }) => hold?.expires_at && ['pending', 'expired'].includes(hold.status),
  )?.hold;
  return (
    <ol class="timeline">
      {[{ id, href: '', transfers }, ...groupTransfers(laterEvents)].map((group, i) => {
        const main = mainTransfers(group.transfers);
        const first = main[0]!;
        const label = releases.has(first.request_id) ? 'Released' : EVENT_LABELS[first.kind];
        return (
          <li key={i} class={first.result === 'ok' ? undefined : 'refused'}>
            <div>
              <strong>{first.result === 'ok' ? label : 'Refused'}</strong>{' '}
              {i > 0 && <Id id={group.id} href={group.href} />}
              {main.some(({ force }) => force) && <Badge tone="warning">Forced</Badge>}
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
