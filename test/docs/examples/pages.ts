/** The pages with blocks that are marked `sh run`. */
import { documents, type Example, examples } from '../documents';

/** Later pages use the accounts of these. */
export const FIRST_PAGES = ['README.md', 'docs/getting-started.md', 'docs/modelling.md', 'docs/controls.md'];
export const PROGRAMS_PAGE = 'examples/README.md';
export const PIPELINE_PAGE = 'examples/distributed-payment/README.md';
export const LATER_PAGES = documents().filter(
  (page) => ![...FIRST_PAGES, PROGRAMS_PAGE, PIPELINE_PAGE].includes(page) && examples(page).length > 0,
);

/** Returns the `ledger` commands of a block, such as `transfer`. */
export const commandsIn = ({ block }: Example): string[] => block.text.match(/(?<=\bnpx ledger )[a-z][a-z-]*/g) ?? [];
