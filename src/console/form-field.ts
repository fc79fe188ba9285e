/** Returns the trimmed value of a field of the submitted form. */
export function fieldValue(event: SubmitEvent, name: string): string {
  const field = (event.currentTarget as HTMLFormElement).elements.namedItem(name);
  return field instanceof HTMLInputElement ? field.value.trim() : '';
}
