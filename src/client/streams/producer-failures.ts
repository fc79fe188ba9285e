import { type LedgerError } from '../errors';

/** Failures of further keys are not remembered. This covers all records that a producer can have in flight. */
const MAX_KEYS = 4_096;

export interface RecordName {
  readonly sequence: number;
  /** The record's key if the server chooses the partition by it. */
  readonly routingKey?: string | undefined;
}

export interface Failure {
  readonly sequence: number;
  readonly error: LedgerError;
}

/**
 * The records of a producer that have finally failed, until they are known to be in the log. The client does not know
 * which keys share a partition, and thus a series of numbers. It therefore keeps the first failure of each key.
 */
export class ProducerFailures {
  private readonly byKey = new Map<string | undefined, Failure>();

  get isEmpty(): boolean {
    return this.byKey.size === 0;
  }

  noteFailed({ sequence, routingKey }: RecordName, error: LedgerError): void {
    const first = this.byKey.get(routingKey);
    if (first ? sequence <= first.sequence : this.byKey.size < MAX_KEYS)
      this.byKey.set(routingKey, { sequence, error });
  }

  noteAppended({ sequence, routingKey }: RecordName): void {
    if (sequence >= (this.byKey.get(routingKey)?.sequence ?? Infinity)) this.byKey.delete(routingKey);
  }

  /**
   * Returns the failure that has left a gap before a record.
   * @param refusal the server's answer that earlier records are missing, if the record has one
   */
  before({ sequence, routingKey }: RecordName, refusal: LedgerError | undefined): Failure | undefined {
    const own = this.byKey.get(routingKey);
    if (own && own.sequence < sequence) return own;
    const missing = refusal && missingSequence(refusal);
    if (missing === undefined) return undefined;
    let nearest: Failure | undefined;
    for (const failure of this.byKey.values()) {
      if (failure.sequence === missing) return failure;
      // This record may have been appended after all, so that the gap begins at a later record of its key.
      const mayPrecede = failure.error.outcomeUnknown && failure.sequence < missing;
      if (mayPrecede && failure.sequence > (nearest?.sequence ?? -1)) nearest = failure;
    }
    return nearest;
  }
}

/** Returns the number that the partition expects next. Servers give it only in the message. */
function missingSequence({ reason, message }: LedgerError): number | undefined {
  if (reason === 'PRODUCER_UNKNOWN') return 0;
  const digits = /has sequence (\d+), not/.exec(message)?.[1];
  return digits === undefined ? undefined : Number(digits);
}
