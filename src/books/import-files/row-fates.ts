/** Counts what became of each row of a file. */

/** The fates in the order in which they are reported. The keys are those of the JSON output. */
const FATE_TEXTS = {
  booked: 'booked',
  alreadyThere: 'already there',
  refused: 'refused',
  notSent: 'not sent in this run',
  overlap: 'skipped by --overlap',
  filtered: 'skipped by --only or --skip',
  status: 'skipped because of the status',
  zero: 'skipped for an amount of zero',
  cancelled: 'skipped because the entries cancel out',
  copy: 'skipped as a copy',
  total: 'with a total or balance',
  header: 'with the header',
  text: 'with only a title or note',
  empty: 'empty',
} as const;

export type RowFate = keyof typeof FATE_TEXTS;

/** The number of rows with each fate that occurs. They add up to `all`. */
export type RowCounts = Readonly<Partial<Record<RowFate, number>> & { all: number }>;

const FATES = Object.keys(FATE_TEXTS) as RowFate[];

export class RowFates {
  private readonly counts = new Map<RowFate, number>();

  add(fate: RowFate, rows = 1): void {
    this.counts.set(fate, this.of(fate) + rows);
  }

  of(fate: RowFate): number {
    return this.counts.get(fate) ?? 0;
  }

  get sum(): number {
    return FATES.reduce((sum, fate) => sum + this.of(fate), 0);
  }

  /** @param all the number of rows in the file. Those that have no fate yet were not sent. */
  countsOf(all: number): RowCounts {
    const notSent = all - this.sum;
    if (notSent < 0) throw new Error(`The import has counted ${this.sum} rows in a file of ${all}.`);
    const counts = FATES.map((fate) => [fate, fate === 'notSent' ? notSent : this.of(fate)] as const);
    return { all, ...Object.fromEntries(counts.filter(([, rows]) => rows > 0)) };
  }
}

export function fateOfResult({ result, replayed }: { readonly result: string; readonly replayed: boolean }): RowFate {
  if (result !== 'ok') return 'refused';
  return replayed ? 'alreadyThere' : 'booked';
}

export function describeRows(counts: RowCounts, isDryRun: boolean): string {
  const textOf = (fate: RowFate): string =>
    isDryRun && (fate === 'booked' || fate === 'refused') ? `to be ${fate}` : FATE_TEXTS[fate];
  const parts = FATES.flatMap((fate) => (counts[fate] ? `${counts[fate]} ${textOf(fate)}` : []));
  return `the file has ${counts.all} ${counts.all === 1 ? 'row' : 'rows'}: ${parts.join(', ')}`;
}
