/** Maximum number of differences that are described. Any further ones are only counted. */
const MOST_TOLD = 100;

/** The differences that a comparison has found, each as a sentence. */
export class Differences {
  private readonly told: string[] = [];
  private total = 0;

  /** Total number of differences, including those that are not described. */
  get count(): number {
    return this.total;
  }

  add(difference: string): void {
    if (this.total++ < MOST_TOLD) this.told.push(difference);
  }

  /** Returns the descriptions, followed by a line that says how many were omitted, if any. */
  list(): string[] {
    const left = this.total - this.told.length;
    return left > 0 ? [...this.told, `There are ${left} more differences.`] : this.told;
  }
}
