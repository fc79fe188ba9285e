/** The options of `ledger import`. */
import { type Command } from 'commander';
import { oneOf } from '../session';
import { BUILT_IN_PROFILES } from './built-in-profiles';
import { DATE_ORDERS } from './date-format';
import { lastPairs, meanings, pairs } from './repeated-pairs';
import { SIGNS } from './statement/column-sign';
import { ROW_ORDERS } from './statement/row-order';
import { DIRECTIONS, STATUS_CHOICES } from './statement/words';

export interface ImportOptions {
  readonly format?: string;
  readonly sheet?: string;
  readonly deriveIds?: string;
  readonly profile?: string;
  readonly saveProfile?: string;
  readonly listProfiles: boolean;
  readonly rowByRow: boolean;
  readonly openingBalance?: string;
  readonly checkBalance: boolean;
  readonly resume: boolean;
  readonly state?: string;
  readonly refused?: string;
  readonly dryRun: boolean;
  readonly json: boolean;
}

export function addImportOptions(command: Command): Command {
  const builtIn = [...BUILT_IN_PROFILES.keys()].join(', ');
  return addStatementFlags(addProfileFlags(command))
    .option('--format <csv|ndjson>', 'default: by how the file begins', oneOf('--format', ['csv', 'ndjson']))
    .option('--sheet <name>', 'of a workbook (default: its first)')
    .option(
      '--derive-ids <namespace>',
      'make ids where rows have none: of their content in a statement, else of their line',
    )
    .option('--profile <name|file>', `how to read an export: ${builtIn}, or a file; other options win over it`)
    .option('--save-profile <file>', 'write the options of reading to a profile')
    .option('--list-profiles', 'list the built-in profiles', false)
    .option('--row-by-row', 'skip the check of the whole file, and refuse rows one by one', false)
    .option('--resume', 'go on where an earlier import of the same input stopped', false)
    .option('--state <file>', 'where it is kept how far it is (default: beside the input)')
    .option('--refused <file>', 'where refused rows are written (default: beside the input)')
    .option('--dry-run', 'say what it would come to, with the balances afterwards, and do nothing', false)
    .option('--json', 'the same as --output json', false);
}

function addProfileFlags(command: Command): Command {
  return command
    .option('--kind <accounts|transfers>', 'default: by the columns', oneOf('--kind', ['accounts', 'transfers']))
    .option('--ledger <code>', 'of rows that name none (accounts: USD)')
    .option(
      '--map <field=column>',
      'which column has a field, such as from=Sender or amount=3; repeatable',
      pairs('--map', 'from=Sender'),
    )
    .option(
      '--set <field=text>',
      'the text of a field, such as ledger=EUR; {Column} is the text of a column',
      lastPairs('--set', 'ledger=EUR'),
    )
    .option(
      '--only <column=text>',
      'take only rows with this text, such as Status=Completed',
      pairs('--only', 'Status=Completed'),
    )
    .option('--skip <column=text>', 'leave out rows with this text; * is any text', pairs('--skip', 'Status=Pending'))
    .option('--ignore-columns', 'leave out columns that are unknown')
    .option('--columns <names>', 'the file has no header, and these are its columns, such as Date,Text,Amount')
    .option('--encoding <name>', 'default: UTF-8 or UTF-16, as the file shows')
    .option('--decimal <point|comma>', 'how decimals are written', oneOf('--decimal', ['point', 'comma']))
    .option('--dates <ymd|dmy|mdy>', 'the order of day, month and year', oneOf('--dates', DATE_ORDERS))
    .option('--time-zone <name>', 'of times without a zone, such as Europe/Paris (default: UTC)')
    .option('--quotes <csv|none>', 'none: a quote is text; csv: it may span lines', oneOf('--quotes', ['csv', 'none']));
}

function addStatementFlags(command: Command): Command {
  return command
    .option('--own-account <name>', 'the file is a statement of this account: signed amounts, or debits and credits')
    .option('--charges <plus|minus>', 'the sign of debits and fees that were taken', oneOf('--charges', SIGNS))
    .option('--credits <plus|minus>', 'the sign of credits that came in', oneOf('--credits', SIGNS))
    .option(
      '--direction <word=in|out>',
      'what a word for the direction means; repeatable',
      meanings('--direction', DIRECTIONS),
    )
    .option(
      '--status <word=take|skip>',
      'whether rows with this status count; repeatable',
      meanings('--status', STATUS_CHOICES),
    )
    .option(
      '--order <oldest-first|newest-first>',
      'default: by the balances or the dates',
      oneOf('--order', ROW_ORDERS),
    )
    .option(
      '--opening-balance <account|none>',
      'book the opening balance from this account, unless the own one has earlier transfers',
    )
    .option('--check-balance', 'do nothing unless the account would end at the closing balance', false)
    .option('--ignore-balances', 'import the file although its balances or totals do not add up');
}
