/** Converts labels and conditions to and from the messages of ledger.proto. */
import type * as wire from '../../proto/generated/ledger-v1';
import { type Condition, type LabelChange, type Labels } from '../types';

export function labelsToWire(labels: LabelChange | undefined): wire.Label[] {
  const pairs: wire.Label[] = [];
  for (const [key, value] of Object.entries(labels ?? {})) if (value !== null) pairs.push({ key, value });
  return pairs;
}

export function labelChangeToWire(change: LabelChange = {}): { labels: wire.Label[]; delete_labels: string[] } {
  return { labels: labelsToWire(change), delete_labels: Object.keys(change).filter((key) => change[key] === null) };
}

export function labelsFromWire(labels: readonly wire.Label[]): Labels {
  return Object.fromEntries(labels.map(({ key, value }) => [key, value]));
}

export function conditionsToWire(conditions: readonly Condition[] | undefined): wire.Condition[] {
  return (conditions ?? []).map(({ account, version, availableGte, postedGte, postedLte, postedLessHoldsGte }) => ({
    account,
    ...(version !== undefined && { version: String(version) }),
    ...(availableGte !== undefined && { available_gte: availableGte }),
    ...(postedGte !== undefined && { posted_gte: postedGte }),
    ...(postedLte !== undefined && { posted_lte: postedLte }),
    ...(postedLessHoldsGte !== undefined && { posted_less_holds_gte: postedLessHoldsGte }),
  }));
}
