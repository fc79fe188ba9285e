/** Labels and conditions in request bodies, query parameters and responses. */
import { z } from 'zod';
import { definedFields, isObject } from '../../../platform/values';
import { type LabelChange } from '../../../ledger/labels/labels';
import { type Condition, type Label } from '../../../proto/generated/ledger-v1';
import { invalid } from '../../../service/errors';
import * as field from '../fields';
import { LABEL_PARAMETER, LABEL_PREFIX, quoteTruncated } from '../query';
import { requestBody } from '../request-body';
import { Text } from '../schemas';

export const LabelsJson = z.record(Text, Text).describe('The current labels.');

/**
 * Returns the schema of a label object. It passes the object through unchanged, because zod would silently drop a key
 * named `__proto__`.
 */
function labelObjectSchema<Value>(
  isValue: (value: unknown) => boolean,
  expected: string,
  type: string | string[],
): z.ZodType<Readonly<Record<string, Value>>> {
  const isValid = (value: unknown): boolean => isObject(value) && Object.values(value).every(isValue);
  return z
    .custom<Record<string, Value>>(isValid, `must be an object whose values are ${expected}`)
    .meta({ type: 'object', additionalProperties: { type } });
}

export const labelsField = labelObjectSchema<string>(
  (value) => typeof value === 'string',
  'text, such as {"order": "1234"}',
  'string',
)
  .optional()
  .describe('Up to 32 key-value pairs of strings, with keys of up to 64 bytes and 2 KiB in all.');

export const labelChangeField = labelObjectSchema<string | null>(
  (value) => typeof value === 'string' || value === null,
  'text, or null to delete a label',
  ['string', 'null'],
)
  .optional()
  .describe('Labels to set. Null deletes a label, and other labels stay as they are.');

export function labelPairs(labels: LabelChange | undefined): Label[] {
  if (labels === undefined) return [];
  const pairs: { key: string; value: string }[] = [];
  for (const [key, value] of Object.entries(labels)) if (value !== null) pairs.push({ key, value });
  return pairs;
}

export function labelChangeFields(change: LabelChange = {}): { labels: Label[]; delete_labels: string[] } {
  return { labels: labelPairs(change), delete_labels: Object.keys(change).filter((key) => change[key] === null) };
}

export function labelsInQuery(query: URLSearchParams): Label[] {
  const labels: Label[] = [];
  query.forEach((value, name) => {
    if (name === LABEL_PARAMETER) labels.push(parseLabel(value));
    else if (name.startsWith(LABEL_PREFIX)) labels.push({ key: name.slice(LABEL_PREFIX.length), value });
  });
  return labels;
}

function parseLabel(text: string): Label {
  const separatorAt = text.indexOf('=');
  if (separatorAt < 0) {
    const message = `label must be a key and a value, such as order=1234, not ${quoteTruncated(text)}.`;
    throw invalid(LABEL_PARAMETER, 'QUERY_INVALID', message);
  }
  return { key: text.slice(0, separatorAt), value: text.slice(separatorAt + 1) };
}

const balanceBoundField = (description: string): z.ZodOptional<z.ZodString> =>
  field.text('10.00').optional().describe(description);

const ConditionBody = requestBody(
  'Condition',
  {
    account: field.text().default(''),
    version: field.wholeNumber.optional().describe('The version of its balance before the request.'),
    available_gte: balanceBoundField(
      'The least that must be available afterwards. Without a minimum balance, it counts from zero.',
    ),
    posted_less_holds_gte: balanceBoundField('The lowest posted balance less outgoing holds afterwards.'),
    posted_gte: balanceBoundField('The lowest posted balance afterwards.'),
    posted_lte: balanceBoundField('The highest posted balance afterwards.'),
  },
  { required: ['account'] },
);

export const conditionsField = field.listOf(ConditionBody).optional().describe('Conditions that must all be met.');

export function parseConditions(conditions: readonly unknown[] | undefined): Condition[] {
  if (conditions === undefined) return [];
  return field.parseList(ConditionBody, conditions, 'if').map(({ account, version, ...bounds }) => ({
    account,
    ...definedFields({ version: version?.toString(), ...bounds }),
  }));
}
