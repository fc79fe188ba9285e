/** A violation that the soak test has detected. */
export interface Finding {
  readonly what: string;
  readonly details: string;
}

const MAX_FINDINGS = 50;

/** Collects the findings of a run. Their number is capped, so that a recurring failure does not exhaust memory. */
export class Findings {
  readonly all: Finding[] = [];

  add(what: string, details: string): void {
    if (this.all.length < MAX_FINDINGS) this.all.push({ what, details });
  }
}
