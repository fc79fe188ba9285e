/** Parses the options `--label` and `--if`, and formats labels as text. */
import { type Condition, type LabelChange, type Labels } from '../../client';
import { type Cell } from './output';
import { UsageError } from './terminal';

/** Parses one `key=value` and adds it to the labels from earlier `--label` options. */
export function addLabel(text: string, earlier: Labels = {}): Labels {
  const at = text.indexOf('=');
  if (at < 1) throw new UsageError(`"${text}" is not a label: write key=value, such as order=1234`);
  const key = text.slice(0, at);
  if (Object.hasOwn(earlier, key)) throw new UsageError(`the label "${key}" is given twice`);
  return { ...earlier, [key]: text.slice(at + 1) };
}

export function labelChangeOf(pairs: readonly string[], deleted: readonly string[] = []): LabelChange {
  if (pairs.length + deleted.length === 0) throw new UsageError('give at least one key=value or --delete <key>');
  const labels = pairs.reduce<Labels>((earlier, pair) => addLabel(pair, earlier), {});
  const conflictingKey = deleted.find((key) => Object.hasOwn(labels, key));
  if (conflictingKey !== undefined) throw new UsageError(`the label "${conflictingKey}" is both set and deleted`);
  return { ...labels, ...Object.fromEntries(deleted.map((key) => [key, null])) };
}

const CONDITION_PATTERN =
  /^(.+?)\s+(version\s*=|available\s*>=|posted_less_holds\s*>=|posted\s*>=|posted\s*<=)\s*(-?[\d.]+)$/;
const CONDITION_FIELDS: Readonly<Record<string, keyof Condition>> = {
  'available>=': 'availableGte',
  'posted_less_holds>=': 'postedLessHoldsGte',
  'posted>=': 'postedGte',
  'posted<=': 'postedLte',
};

/** Parses one condition, such as `Alice available>=10`, and adds it to the conditions from earlier `--if` options. */
export function addCondition(text: string, earlier: readonly Condition[] = []): Condition[] {
  const [, account, test = '', value = ''] = CONDITION_PATTERN.exec(text) ?? [];
  if (account === undefined) {
    throw new UsageError(
      `--if: "${text}" is not a condition: write an account, a space, and version=7, available>=10, posted_less_holds>=0, posted>=0 or posted<=100`,
    );
  }
  const conditionField = CONDITION_FIELDS[test.replace(/\s/g, '')];
  return [
    ...earlier,
    conditionField === undefined ? { account, version: Number(value) } : { account, [conditionField]: value },
  ];
}

/** Returns one row for each label. */
export function labelRows(labels: Labels = {}): [string, Cell][] {
  return Object.entries(labels).map(([key, value]) => ['label', `${key}=${value}`]);
}
