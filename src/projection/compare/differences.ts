/** Maximum number of differences that are described. Further differences are only counted. */
const MAX_DESCRIPTIONS = 100;

/** The differences that a comparison has found, each as a sentence. */
export class Differences {
  private readonly descriptions: string[] = [];
  private total = 0;

  /** Total number of differences, including those that are not described. */
  get count(): number {
    return this.total;
  }

  add(difference: string): void {
    if (this.total++ < MAX_DESCRIPTIONS) this.descriptions.push(difference);
  }

  /** Returns the descriptions. If some differences were omitted, a final line says how many. */
  list(): string[] {
    const omittedCount = this.total - this.descriptions.length;
    return omittedCount > 0 ? [...this.descriptions, `There are ${omittedCount} more differences.`] : this.descriptions;
  }
}
