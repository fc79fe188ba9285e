import { type Command, type Option } from 'commander';

/**
 * Returns the possible completions at the end of a command line: commands, options, or the values of an option.
 * @param words the words after the program name. The last one is the partly typed word, and may be empty.
 */
export function completionsOf(program: Command, words: readonly string[]): string[] {
  const currentWord = words.at(-1) ?? '';
  let command = program;
  let option: Option | undefined;
  for (const word of words.slice(0, -1)) {
    const isOptionValue: boolean = option !== undefined;
    option = isOptionValue ? undefined : optionWithValue([command, program], word);
    if (!isOptionValue && !word.startsWith('-'))
      command = command.commands.find((subcommand) => subcommand.name() === word) ?? command;
  }
  const candidates = option
    ? valuesOf(option)
    : currentWord.startsWith('-')
      ? [...command.options, ...program.options].flatMap(({ long }) => long ?? [])
      : command.commands.map((subcommand) => subcommand.name()).filter((name) => name !== COMPLETE_COMMAND);
  return [...new Set(candidates)].filter((word) => word.startsWith(currentWord)).sort();
}

/** Name of the hidden command that the completion scripts call. */
export const COMPLETE_COMMAND = '__complete';

function optionWithValue(commands: readonly Command[], word: string): Option | undefined {
  const options = commands.flatMap((command) => command.options);
  return options.find(({ long, short, required }) => required && (long === word || short === word));
}

/** Returns the allowed values of an option whose placeholder lists them, such as `<table|json>`. */
function valuesOf({ flags }: Option): string[] {
  const [, values = ''] = /<([a-z_]+(?:\|[a-z_]+)+)>/.exec(flags) ?? [];
  return values === '' ? [] : values.split('|');
}

export const SCRIPTS: Readonly<Record<string, string>> = {
  bash: `_ledger() {
  local IFS=$'\\n'
  COMPREPLY=($(ledger ${COMPLETE_COMMAND} -- "\${COMP_WORDS[@]:1:COMP_CWORD}" 2> /dev/null))
}
complete -o default -F _ledger ledger
`,
  zsh: `#compdef ledger
_ledger() {
  local -a found
  found=("\${(@f)$(ledger ${COMPLETE_COMMAND} -- "\${(@)words[2,CURRENT]}" 2> /dev/null)}")
  if [[ -n "$found" ]]; then compadd -a found; else _files; fi
}
compdef _ledger ledger
`,
  fish: `function __ledger_complete
  set -l words (commandline --tokenize --cut-at-cursor) (commandline --current-token --cut-at-cursor)
  ledger ${COMPLETE_COMMAND} -- $words[2..-1] 2> /dev/null
end
complete --command ledger --arguments '(__ledger_complete)'
`,
};
