/** Divides the blocks that are marked `sh run` among the test files of this folder. */
import { testSize } from '../../support/test-size';
import { documents, type Example, examples } from '../documents';
import { checkShell, EXAMPLE_TIMEOUT_MS, type Setting } from '../example-runners';

/** Later pages use the accounts of these. */
export const FIRST_PAGES = ['README.md', 'docs/getting-started.md', 'docs/modelling.md', 'docs/controls.md'];
export const PROGRAMS_PAGE = 'examples/README.md';
export const PIPELINE_PAGE = 'examples/distributed-payment/README.md';
export const LATER_PAGES = documents().filter(
  (page) => ![...FIRST_PAGES, PROGRAMS_PAGE, PIPELINE_PAGE].includes(page) && examples(page).length > 0,
);

/** Returns the `ledger` commands of a block, such as `transfer`. */
export const commandsIn = ({ block }: Example): string[] => block.text.match(/(?<=\bnpx ledger )[a-z][a-z-]*/g) ?? [];

/**
 * Starting the built program is costly, so by day it runs a command only in the first block that has it.
 * @param earlierPages the pages whose commands it has already run
 */
export function builtIfNew(earlierPages: readonly string[], inProcess: () => Setting): (example: Example) => Setting {
  const known = new Set(earlierPages.flatMap((page) => examples(page)).flatMap(commandsIn));
  return (example) => {
    const { node, cwd } = inProcess();
    if (testSize(0, 1) > 0) return { node, cwd };
    const builtCommands = commandsIn(example).filter((name) => !known.has(name));
    for (const name of builtCommands) known.add(name);
    return { ...inProcess(), builtCommands };
  };
}

/** Defines a test for each block. The blocks of a page depend on each other. */
export function describeBlocks(
  title: string,
  blocks: readonly Example[],
  setting: (example: Example) => Setting,
): void {
  describe(`the examples of ${title}`, () => {
    test.each(blocks.map((example) => [example.block.line, example] as const))(
      'line %d runs as written',
      (_line, example) => checkShell(example, setting(example)),
      EXAMPLE_TIMEOUT_MS,
    );
  });
}
