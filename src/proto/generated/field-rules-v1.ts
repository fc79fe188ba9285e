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
  {"message":"AccountSpec","field":"grant","version":8,"hasPresence":true},
  {"message":"AccountSpec","field":"spending_limits","version":5,"hasPresence":false},
  {"message":"AccountUpdate","field":"frozen","version":5,"hasPresence":true},
  {"message":"AccountUpdate","field":"locked","version":6,"hasPresence":true},
  {"message":"AccountUpdate","field":"spending_limits","version":5,"hasPresence":false},
  {"message":"ChartEntrySpec","field":"locked","version":6,"hasPresence":true},
  {"message":"ChartEntrySpec","field":"spending_limits","version":5,"hasPresence":false},
  {"message":"Condition","field":"posted_less_holds_gte","version":5,"hasPresence":true},
  {"message":"FollowUpRequest","field":"divide","version":6,"unless":"proportional","later":{"value":"per_payee","version":8},"hasPresence":true},
  {"message":"FollowUpRequest","field":"force","version":5,"hasPresence":false},
  {"message":"FollowUpRequest","field":"ledger","version":8,"hasPresence":true},
  {"message":"FollowUpRequest","field":"return_balances","version":5,"hasPresence":false},
  {"message":"FollowUpRequest","field":"share","version":6,"hasPresence":true},
  {"message":"GetBalanceRequest","field":"grants","version":8,"hasPresence":true},
  {"message":"ListAccountsRequest","field":"by_balance","version":9,"hasPresence":false},
  {"message":"ListAccountsRequest","field":"name_pattern","version":9,"hasPresence":true},
  {"message":"ListAccountsRequest","field":"overdrawn","version":5,"hasPresence":false},
  {"message":"ListAccountsRequest","field":"unswept","version":8,"hasPresence":true},
  {"message":"SendDestination","field":"max","version":5,"hasPresence":true},
  {"message":"SendDestination","field":"up_to","version":8,"hasPresence":true},
  {"message":"SendRequest","field":"force","version":5,"hasPresence":false},
  {"message":"SendRequest","field":"return_balances","version":5,"hasPresence":false},
  {"message":"SendSource","field":"grants","version":8,"hasPresence":true},
  {"message":"SendSource","field":"keep","version":5,"hasPresence":true},
  {"message":"Transfer","field":"force","version":5,"hasPresence":false},
  {"message":"Transfer","field":"return_balances","version":5,"hasPresence":false},
  {"message":"CreateWebhookRequest","field":"batch_size","version":6,"hasPresence":true},
  {"message":"CreateWebhookRequest","field":"concurrency","version":6,"hasPresence":true},
];
