import type { Findings } from './findings';

const ID_START = '50a40000-0000-4000-8000-';

/**
 * Tracks the acknowledged transfers and the transfers in the log, by the number in their id. The two sets must be
 * equal, with each transfer occurring once.
 */
export class Acknowledged {
  private next = 0;
  /** The offset returned to the caller, by transfer number: -1 if there is no response yet, -2 if it was refused. */
  private told: number[] = [];
  /** The offset at which the log has the successful transfer, by transfer number: -1 if it has not been seen yet. */
  private done: number[] = [];

  constructor(private readonly findings: Findings) {}

  get transfers(): number {
    return this.next;
  }

  newId(): string {
    this.told[this.next] = -1;
    this.done[this.next] = -1;
    return ID_START + (this.next++).toString(16).padStart(12, '0');
  }

  tell(id: string, result: string, offset: number): void {
    this.told[numberOf(id)] = result === 'ok' ? offset : -2;
  }

  /** Records that the log has this transfer as successful at `offset`. */
  found(id: string, offset: number): void {
    if (!id.startsWith(ID_START)) return;
    const number = numberOf(id);
    const before = this.done[number];
    if (before === undefined) this.findings.add('invented', `transfer ${id} at offset ${offset} was never asked for`);
    else if (before >= 0) this.findings.add('doubled', `transfer ${id} was done at offset ${before} and at ${offset}`);
    this.done[number] = offset;
  }

  /** Call this once all callers have their responses and the whole log has been read. */
  compare(): void {
    this.told.forEach((told, number) => {
      const done = this.done[number]!;
      const id = ID_START + number.toString(16).padStart(12, '0');
      if (told >= 0 && done < 0)
        this.findings.add('lost', `transfer ${id} was acknowledged at offset ${told}, and is not in the log`);
      else if (told >= 0 && done !== told)
        this.findings.add('moved', `transfer ${id} was acknowledged at ${told}, and is at ${done}`);
      else if (told === -2 && done >= 0)
        this.findings.add('refused and done', `transfer ${id} was refused, and is at ${done}`);
      else if (told === -1) this.findings.add('unanswered', `transfer ${id} never got an answer`);
    });
  }
}

function numberOf(id: string): number {
  return Number.parseInt(id.slice(ID_START.length), 16);
}
