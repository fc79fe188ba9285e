/** Shows where the money went: payers on the left, payees on the right, and a band for each transfer. */
import { type Transfer } from '../api/types';
import { sum } from '../format/money';
import { AccountLink, Amount } from '../ui/values';
import { amountOf, distinct, statusOf } from './transfer-groups';

const ROW_HEIGHT = 64;
const MAX_THICKNESS = 44;
const MIN_THICKNESS = 2;

type Side = 'from' | 'to';

function Accounts({ transfers, side }: { transfers: readonly Transfer[]; side: Side }) {
  return (
    <ul aria-label={side === 'from' ? 'Payers' : 'Payees'} class={side}>
      {distinct(transfers.map((transfer) => transfer[side])).map((name) => {
        const accountTransfers = transfers.filter((transfer) => transfer[side] === name);
        return (
          <li key={name}>
            <AccountLink name={name} />
            <Amount value={sum(accountTransfers.map(amountOf))} ledger={accountTransfers[0]!.ledger} />
          </li>
        );
      })}
    </ul>
  );
}

export function FlowDiagram({ transfers }: { transfers: readonly Transfer[] }) {
  // Floating point is used only for the geometry.
  const total = Number(sum(transfers.map(amountOf))) || 1;
  const thicknessOf = (transfer: Transfer): number =>
    Math.max(MIN_THICKNESS, (MAX_THICKNESS * Number(amountOf(transfer))) / total);
  const totalThickness = (list: readonly Transfer[]): number =>
    list.reduce((height, transfer) => height + thicknessOf(transfer), 0);
  const names = { from: distinct(transfers.map(({ from }) => from)), to: distinct(transfers.map(({ to }) => to)) };
  const height = ROW_HEIGHT * Math.max(names.from.length, names.to.length);
  const topOf = (transfer: Transfer, side: Side): number => {
    const accountTransfers = transfers.filter((other) => other[side] === transfer[side]);
    const middle = (height / names[side].length) * (names[side].indexOf(transfer[side]) + 0.5);
    return (
      middle -
      totalThickness(accountTransfers) / 2 +
      totalThickness(accountTransfers.slice(0, accountTransfers.indexOf(transfer)))
    );
  };
  const bandPath = (transfer: Transfer): string => {
    const [left, right, width] = [topOf(transfer, 'from'), topOf(transfer, 'to'), thicknessOf(transfer)];
    return `M0 ${left}C50 ${left} 50 ${right} 100 ${right}v${width}C50 ${right + width} 50 ${left + width} 0 ${left + width}z`;
  };
  return (
    <div class="flow">
      <Accounts transfers={transfers} side="from" />
      <svg viewBox={`0 0 100 ${height}`} height={height} preserveAspectRatio="none" aria-hidden="true">
        {transfers.map((transfer, i) => (
          <path key={i} d={bandPath(transfer)} class={statusOf([transfer]).tone} />
        ))}
      </svg>
      <Accounts transfers={transfers} side="to" />
    </div>
  );
}
