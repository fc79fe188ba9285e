/** The parts of the API responses that the console uses. docs/api-http.md describes the full responses. */

export interface Cluster {
  readonly cluster_id: string;
  readonly node: { readonly name: string; readonly version: string };
  readonly leader: string | null;
  readonly members: readonly Member[];
  readonly groups: readonly Group[];
  readonly projection: { readonly state: string; readonly lag_records: number };
  /** Left out by older nodes. */
  readonly write_seconds?: WriteSeconds;
  readonly disk?: { readonly full: boolean; readonly free_bytes: number };
}

export interface WriteSeconds {
  readonly bounds: readonly number[];
  readonly counts: readonly number[];
}

export interface Access {
  /** Empty without credentials. */
  readonly subject: string;
  /** The actions that the caller may perform on all objects. */
  readonly everywhere: readonly string[];
  /** Whether the caller may make the payment that it asked about. */
  readonly transfer?: boolean;
}

export interface Member {
  readonly name: string;
  readonly rpc_addr: string;
  readonly suffrage: string;
  readonly liveness: string;
  readonly is_leader: boolean;
  /** Null if the responding node does not know the member's console URL. */
  readonly page_url: string | null;
}

export interface Group {
  readonly group: number;
  readonly role: string;
  readonly term: number;
  readonly leader: string | null;
  readonly commit_index: number;
  readonly applied_index: number;
  readonly next_offset: number;
  readonly snapshot_index: number;
  readonly snapshot?: { readonly bytes: number; readonly time: number } | null;
}

export interface Account {
  readonly name: string;
  readonly ledger: string;
  readonly balance: { readonly posted: string; readonly available: string | null };
  readonly min_balance: string | null;
  readonly max_balance: string | null;
  readonly closed: boolean;
  readonly opened_at: number;
}

export interface Entry {
  readonly offset: number;
  readonly timestamp: number;
  readonly request_id: string;
  readonly kind: string;
  readonly other_account: string;
  readonly change: string;
  readonly balance: string;
}

export interface Statement {
  readonly entries: readonly Entry[];
  readonly next_page_token: string;
}

export interface Transfer {
  readonly request_id: string;
  readonly from: string;
  readonly to: string;
  readonly amount: string;
  readonly ledger: string;
  readonly kind: string;
  readonly result: string;
  readonly amount_moved: string;
  readonly offset: number;
  readonly timestamp: number;
  readonly pending_id: string | null;
  readonly reverses: string | null;
  readonly reversed_by: readonly string[];
  readonly transaction: string | null;
  readonly subject: string | null;
  readonly hold: Hold | null;
}

export interface Hold {
  readonly amount: string;
  readonly status: string;
  readonly expires_at: number | null;
  /** The transfer that posted, voided or ended it. */
  readonly resolved_by: string | null;
}

export interface TransferProof {
  readonly format: string;
  readonly head: {
    readonly node: string;
    readonly size: number;
    readonly root: string;
    readonly time: number;
  };
}

export interface Streams {
  readonly streams: readonly { readonly name: string; readonly partitions: number; readonly created_at: number }[];
}
