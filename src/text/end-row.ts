/** The name of the last row of a streamed CSV file, by which a reader knows that the file is complete. */

export function endRowName(rows: number): string {
  return `(end of ${rows} rows)`;
}

export function isEndRowName(cell: string): boolean {
  return /^\(end of \d+ rows\)$/.test(cell);
}
