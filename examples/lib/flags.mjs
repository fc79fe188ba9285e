/**
 * Parses flags in the style of the original programs: `-partition=1`, `-partition 1` or `-debug`. An unknown flag exits
 * the process with status 2.
 * @param {string} program
 * @param {Readonly<Record<string, { help: string, value?: string | number, isSwitch?: boolean }>>} known
 * @returns {Record<string, any>} the values: a number if the default is a number, and true for a switch that is set
 */
export function readFlags(program, known) {
  const values = Object.fromEntries(Object.entries(known).map(([name, { value }]) => [name, value]));
  const args = process.argv.slice(2);
  while (args.length > 0) {
    const [, name, given] = /^--?([a-z-]+)(?:=(.*))?$/.exec(args.shift()) ?? [];
    const flag = Object.hasOwn(known, name ?? '') ? known[name] : undefined;
    if (!flag) usage(program, known);
    const text = given ?? (flag.isSwitch ? 'true' : args.shift());
    const isNumber = typeof flag.value === 'number' || flag.isNumber;
    if (text === undefined || (isNumber && !/^-?\d+$/.test(text))) usage(program, known);
    values[name] = flag.isSwitch ? text === 'true' : isNumber ? Number(text) : text;
  }
  return values;
}

function usage(program, known) {
  const lines = Object.entries(known).map(([name, { help, value }]) => {
    const defaultText = value === undefined ? '' : ` (default ${value})`;
    return `  -${name}\n    \t${help}${defaultText}`;
  });
  process.stderr.write(`Usage of ${program}:\n${lines.join('\n')}\n`);
  process.exit(2);
}
