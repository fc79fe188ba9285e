/** Returns the first column of a help text's lists of commands and options, such as `send <amount>` or `-h, --help`. */
export function helpEntries(text: string): string[] {
  return text
    .split('\n\n')
    .filter((section) => /^(?!Arguments:|Examples?:)[A-Z][\w ,]*:\n/.test(section))
    .flatMap((section) => [...section.matchAll(/^ {2}(\S.*?)(?: {2}|$)/gm)].map(([, term]) => term!));
}

/** Returns the names of a help text's commands and long options, such as `send` or `--help`. */
export function helpNames(text: string): string[] {
  return helpEntries(text).map((term) => term.replace(/^-\w, /, '').split(/[ |]/)[0]!);
}

export function subcommandsIn(text: string): string[] {
  return helpNames(text).filter((name) => !name.startsWith('-') && name !== 'help');
}
