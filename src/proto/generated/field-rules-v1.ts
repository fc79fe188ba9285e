// Code generated from proto by `npm run generate`. DO NOT EDIT.

/** A field of a request that a node would ignore unless it supports this rules version. */
export interface FieldRule {
  readonly message: string;
  readonly field: string;
  readonly version: number;
  /** A value that means the same as omitting the field. */
  readonly unless?: string;
  /** A value that needs a later version than the field. */
  readonly later?: { readonly value: string; readonly version: number };
  /** Whether false, zero or an empty string differs from omitting the field. */
  readonly hasPresence: boolean;
}

export const FIELD_RULES: readonly FieldRule[] = [
  {"message":"AccountUpdate","field":"unfreeze","version":10,"hasPresence":true},
  {"message":"LedgerSpec","field":"time_zone","version":10,"hasPresence":false},
  {"message":"UpdateWebhookRequest","field":"clear_filter","version":10,"hasPresence":false},
  {"message":"UpdateWebhookRequest","field":"filter","version":10,"hasPresence":false},
];
