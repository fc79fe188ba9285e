/** Reports progress on stderr, so that stdout carries only the final report. */

export function onStep(name: string): void {
  process.stderr.write(`[${Math.round(process.uptime())} s] ${name} …\n`);
}

/** Shows a result as soon as it is known. The final report repeats it. */
export function sayResult(text: string): void {
  process.stderr.write(`${text}\n`);
}

export function sayDuration(seconds: number): void {
  const duration =
    seconds < 120 ? `${Math.ceil(seconds / 10) * 10} seconds` : `${Math.round(seconds / 30) / 2} minutes`;
  process.stderr.write(`This takes about ${duration}.\n`);
}
