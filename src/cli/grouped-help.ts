/** The layout of both programs' main help: examples, and then the commands and options by task. */
import { type Command, type Help } from 'commander';

export interface HelpLayout {
  /** Command lines that the user can copy. */
  readonly examples: readonly string[];
  /** For each heading, the names of its commands and long options, in the order in which they are shown. */
  readonly sections: Readonly<Record<string, readonly string[]>>;
}

interface HelpEntry {
  readonly term: string;
  readonly description: string;
}

/**
 * Replaces the program's main help. Commander's own groups always put all options before all commands.
 * Call this after adding the subcommands, which would otherwise inherit the layout.
 */
export function useGroupedHelp(program: Command, layout: HelpLayout): void {
  program.configureHelp({
    // Outside a terminal, each entry stays on one line, so that grep finds all of it.
    helpWidth: program.configureOutput().getOutHelpWidth?.() ?? Infinity,
    formatHelp: (command, help) => helpText(command, help, layout),
  });
}

function helpText(program: Command, help: Help, { examples, sections }: HelpLayout): string {
  const entries = entriesOf(program, help);
  const listed = new Set(Object.values(sections).flat());
  const unlisted = [...entries.keys()].filter((name) => !listed.has(name));
  const lines = Object.entries<readonly string[]>({ ...sections, Other: unlisted }).flatMap(([heading, names]) => {
    const shown = names.flatMap((name) => entries.get(name) ?? []);
    const width = Math.max(...shown.map(({ term }) => term.length));
    const items = shown.map(({ term, description }) => help.formatItem(term, width, description, help));
    return help.formatItemList(`${heading}:`, items, help);
  });
  return [
    `Usage: ${help.commandUsage(program)}\n`,
    `${program.description()}\n`,
    `Examples:\n  ${examples.join('\n  ')}\n`,
    ...lines,
  ].join('\n');
}

function entriesOf(program: Command, help: Help): Map<string, HelpEntry> {
  const entries = new Map<string, HelpEntry>();
  for (const command of help.visibleCommands(program)) {
    const term = help.subcommandTerm(command).replace(' [options]', '');
    entries.set(command.name(), { term, description: help.subcommandDescription(command) });
  }
  for (const option of help.visibleOptions(program))
    entries.set(option.long ?? option.flags, { term: option.flags, description: help.optionDescription(option) });
  return entries;
}
