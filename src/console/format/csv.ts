const NUMBER = /^-?\d+(\.\d+)?$/;

/** Formats a CSV field. Text that a spreadsheet would run as a formula gets a leading apostrophe. */
function csvField(text: string): string {
  const safe = /^\s*[=+\-@]|^[\t\r]/.test(text) && !NUMBER.test(text) ? `'${text}` : text;
  return /[",;\t\r\n]/.test(safe) ? `"${safe.replaceAll('"', '""')}"` : safe;
}

export function csvLine(fields: readonly (string | number | null)[]): string {
  return `${fields.map((field) => csvField(String(field ?? ''))).join(',')}\n`;
}
