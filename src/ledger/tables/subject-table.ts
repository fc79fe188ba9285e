/**
 * Maximum number of subjects, because a row has 20 bits for the subject number. Further subjects are recorded only in
 * the log.
 */
export const MAX_SUBJECTS = (1 << 20) - 1;

/**
 * The subjects (authenticated callers) that wrote transfers. Each name is stored once, and transfer rows contain only
 * the subject's number.
 */
export class SubjectTable {
  private readonly names: string[] = [];
  private readonly numbers = new Map<string, number>();

  get count(): number {
    return this.names.length;
  }

  /**
   * Returns the subject's number, and assigns the next free number to a new subject. Returns 0 for an empty name or if
   * the table is full.
   */
  numberOf(name: string): number {
    if (name === '') return 0;
    return this.numbers.get(name) ?? this.add(name);
  }

  /** Returns an empty string for number 0. */
  name(number: number): string {
    return this.names[number - 1] ?? '';
  }

  private add(name: string): number {
    if (this.names.length >= MAX_SUBJECTS) return 0;
    const number = this.names.push(name);
    this.numbers.set(name, number);
    return number;
  }
}
