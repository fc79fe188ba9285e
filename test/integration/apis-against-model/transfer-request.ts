/** An API-independent description of transfers, and its conversion to commands for the model. */
import {
  type AccountRef,
  type TransactionPosition,
  type ReferringCommand,
  type TransferCommand,
} from '../../../src/ledger/commands/commands';
import { type TransferId } from '../../../src/ledger/commands/identifiers';

export interface TransferRequest {
  readonly id: string;
  readonly kind: 'plain' | 'pending' | 'post' | 'void' | 'reverse';
  /** Id of the transfer that this one posts, voids or reverses; empty if there is none. */
  readonly refersTo: string;
  /** Account names. If empty, they are taken from the referenced transfer. */
  readonly from: string;
  readonly to: string;
  /** A plain decimal. Empty means the full amount. */
  readonly amount: string;
  readonly ledger: string;
  readonly balancing: boolean;
  readonly code: number;
  readonly userData: bigint;
  readonly metadata: string;
  readonly timeoutMs: number;
  readonly effectiveTime: number;
  readonly importedTime: number;
  /** The validation error that every API must report, if the transfer is invalid regardless of the state. */
  readonly fault: string | undefined;
}

/** The transfers of one transaction, or a single standalone transfer. */
export interface Unit {
  readonly group: string;
  readonly transfers: readonly TransferRequest[];
}

export type TransferCommandSaid = TransferCommand | ReferringCommand;

const UUID = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;
const PENDING = 1;
const BALANCING = 8;

export function isUuid(id: string): boolean {
  return UUID.test(id);
}

function idOf(text: string): TransferId {
  return isUuid(text) ? { kind: 'uuid', bytes: Buffer.from(text.replaceAll('-', ''), 'hex') } : { kind: 'text', text };
}

export function commandsOf(unit: Unit): TransferCommandSaid[] {
  const size = unit.transfers.length;
  return unit.transfers.map((said, index) =>
    commandOf(said, unit.group === '' ? undefined : { id: idOf(unit.group), index, size }),
  );
}

export function commandOf(said: TransferRequest, group?: TransactionPosition): TransferCommandSaid {
  const ref = (name: string): AccountRef | undefined => (name === '' ? undefined : { name });
  const rest = {
    id: idOf(said.id),
    ledger: said.ledger,
    code: said.code,
    userData: said.userData,
    group,
    metadata: Buffer.from(said.metadata),
    effectiveTime: said.effectiveTime,
    importedTime: said.importedTime,
  };
  const [debit, credit] = [ref(said.from), ref(said.to)];
  const amount = said.amount === '' ? undefined : { text: said.amount };
  if (said.kind !== 'plain' && said.kind !== 'pending') {
    return { kind: 'refer', action: said.kind, to: idOf(said.refersTo), debit, credit, amount, ...rest };
  }
  if (debit === undefined || credit === undefined || amount === undefined) throw new Error('It says too little.');
  const flags = (said.kind === 'pending' ? PENDING : 0) + (said.balancing ? BALANCING : 0);
  return { kind: 'transfer', debit, credit, amount, flags, timeoutMs: said.timeoutMs, ...rest };
}
