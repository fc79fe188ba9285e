/**
 * Runs the tests of random-controls.ts and random-credits.ts, and checks that their histories have drawn everything. If
 * this lists a feature, draw it in field-drawer.ts or credit-drawer.ts and teach it to the model, or add it to
 * NEVER_DRAWN with a reason.
 */
import '../../support/small-tables';
import { CONDITION_TESTS } from '../../../src/ledger/commands/conditions';
import { COMMAND_KINDS, isSystemCommand } from '../../../src/ledger/commands/definitions';
import { enumValuesOf, fieldsOf } from '../../support/proto-fields';
import { CI_SEED } from '../../support/test-seed';
import { CREDIT_HISTORIES_IN_CI } from '../credits/credit-history';
import { comparedCredits } from '../credits/random-credits';
import { HISTORIES_IN_CI } from './control-history';
import { featuresOf, possibleFeatures } from './field-coverage';
import { comparedControls } from './random-controls';

const WRITTEN_BY_NODES = /_crossings?$|_round$|^(lock_rows|seal_period)$/;

const NEVER_DRAWN: Readonly<Record<string, RegExp>> = {
  'Nodes add these to the records of other partitions.':
    /^set_chart\.revision|^label_transfer\.(incoming|from|start)$|\.inherited/,
  'Only events read these labels.': /^label_transfer\.seen/,
  'These belong to the rules versions 4 and 5, whose logs are recorded.':
    /\.partition$| has two \{.*partition\}|^split\.request\.(partitions|open_holds|may_wait|result_without_legs)/,
  'A condition has a value.': /conditions has two \{\}/,
  'A deleted label has no value.': /\.deleted(\.value| has two \{value\})/,
  'A spending limit limits something.': /limits has two \{\}/,
  'Only an update returns to the limits of the chart.': /^open_account\.spending_limits\.from_chart/,
  'Only the commands of an account have its limits, and api/tightening tests charts.':
    /^(?!(open|update)_account).*guard\.keeps_limits$/,
  'An entry of a chart has a type.': /type=0$/,
  'A destination has an amount, a share or a bound, and never both of the first two.':
    /destinations has two \{(amount, share.*)?\}/,
  'A cover has a grant and its owner.': /covers has two \{(grant|owner)?\}/,
  'At most one source has grants, and it has no bounds.': /sources has two \{.*grants\}/,
};

const COMMANDS = COMMAND_KINDS.filter((kind) => !isSystemCommand(kind) && !WRITTEN_BY_NODES.test(kind));
// A post, void, adjustment or reversal is logged as a transfer.
const POSSIBLE = COMMANDS.filter((kind) => kind !== 'refer').flatMap((kind) => [
  kind,
  ...possibleFeatures(fieldsOf('LogRecord')[kind]!.type, kind),
]);

const [drawn, seen] = [new Set<string>(), new Set<string>()];

describe('the histories that CI compares with the model', () => {
  beforeAll(async () => {
    const histories = [];
    for (let i = 0; i < HISTORIES_IN_CI; i++) histories.push(await comparedControls(CI_SEED + i));
    for (let i = 0; i < CREDIT_HISTORIES_IN_CI; i++) histories.push(await comparedCredits(CI_SEED + i));
    for (const history of histories) {
      for (const feature of history.succeeded.flatMap(featuresOf)) drawn.add(feature);
      for (const kind of history.seen) seen.add(kind);
    }
  });

  test('successful requests have every field, every value of an enumeration, and two of each kind in every list', () => {
    const isExcused = (feature: string): boolean => Object.values(NEVER_DRAWN).some((pattern) => pattern.test(feature));
    expect(POSSIBLE.filter((feature) => !drawn.has(feature) && !isExcused(feature))).toEqual([]);
  });

  test('every reason in NEVER_DRAWN applies to some feature, and to none that is drawn', () => {
    for (const pattern of Object.values(NEVER_DRAWN)) {
      expect(POSSIBLE).toContainEqual(expect.stringMatching(pattern));
      expect([...drawn].filter((feature) => pattern.test(feature))).toEqual([]);
    }
  });

  test('the features include the values that only the comments of record.proto list', () => {
    const choices = POSSIBLE.flatMap((feature) => /^[\w.]*\.(\w+)=/.exec(feature)?.[1] ?? []);
    const commented = 'rounding min_kind max_kind closed frozen freeze_locked limits_locked per flags test action';
    expect(choices).toEqual(expect.arrayContaining([...commented.split(' '), 'unforced_sides']));
    expect(POSSIBLE).toEqual(
      expect.arrayContaining([
        'split.request.destinations has two {max}',
        ...CONDITION_TESTS.map((_, number) => `transfer.conditions.conditions has two test=${number}`),
      ]),
    );
  });

  test('every kind of condition is met by a request for a hold in every state', () => {
    const states = Object.keys(enumValuesOf('HoldStatus')).map((name) => name.replace('HOLD_', '').toLowerCase());
    const tests = Object.keys(fieldsOf('Condition')).filter((name) => name !== 'account');
    const pairs = tests.flatMap((test) => states.map((state) => `${test} on a hold that is ${state}`));
    expect(pairs.length).toBeGreaterThanOrEqual(20);
    expect(pairs.filter((pair) => !seen.has(pair))).toEqual([]);
  });
});
