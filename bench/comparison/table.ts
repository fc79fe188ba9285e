/** Formats the results of a comparison as a Markdown table. */
import { median } from '../load/alternating-runs';
import { type Rate } from '../load/load';
import { count, markdownRow } from '../report';

export interface Row {
  readonly nodes: number;
  readonly load: string;
  readonly peer: string;
  /** One result per round. */
  readonly ours: readonly Rate[];
  readonly theirs: readonly Rate[];
  /** Our results with the embedded Postgres on every node, if they were measured. */
  readonly embedded: readonly Rate[] | undefined;
}

/** Rounds down, so that a slower system is never shown as equal. */
function ratioText(ratio: number): string {
  return (Math.floor(ratio * 100 + 1e-9) / 100).toFixed(2);
}

function cellsOf({ load, peer, ours, theirs, embedded }: Row): string[] {
  const [our, their] = [median(ours, 'perSecond'), median(theirs, 'perSecond')];
  const ratios = ours.map(({ perSecond }, round) => perSecond / theirs[round]!.perSecond);
  const range = `${ratioText(Math.min(...ratios))}–${ratioText(Math.max(...ratios))}`;
  const ratio = `**${ratioText(our / their)}** (${range})`;
  const cells = [load, `${count(our)}/s`, `${peer}: ${count(their)}/s`, ratio];
  if (embedded === undefined) return cells;
  const share = median(embedded, 'perSecond') / our;
  return [...cells, ratioText(share)];
}

export function rowText(row: Row): string {
  return markdownRow(cellsOf(row));
}

/** @param rows rows for one cluster size */
export function tableText(rows: readonly Row[]): string {
  const nodes = rows[0]?.nodes === 1 ? 'one node' : `${rows[0]?.nodes} nodes`;
  const columns = [
    [nodes, '---'],
    ['ledger-node', '---:'],
    ['peer', '---:'],
    ['ratio (range of the rounds)', '---:'],
    ...(rows.some(({ embedded }) => embedded) ? [['share of the rate with the embedded Postgres', '---']] : []),
  ];
  const lines = [columns.map(([title]) => title!), columns.map(([, rule]) => rule!), ...rows.map(cellsOf)];
  return lines.map((cells) => markdownRow(columns.map((_, i) => cells[i] ?? ''))).join('\n');
}
