/** Finds the places where the ledger's behaviour depends on a rules version. */
import ts from 'typescript';
import { type Mutant } from './mutants';

const COMPARISONS = ['<', '<=', '>', '>=', '===', '!=='];
/** OLDEST_VERSION is a version of the snapshot format. */
const VERSION_CONSTANT = /^(?:return )?(?!OLDEST_)[A-Z_]+_VERSION;?$/;
const OTHER_OPERAND = /\brulesVersion$|^(?:versionOf|oldAnswerOf)\(/;
const PREDICATE = /^(?:meetsRequirements|endedUnderOldRules)$/;

const isVersionConstant = (node: ts.Node): boolean => VERSION_CONSTANT.test(node.getText());

function isVersionCheck(node: ts.Node): boolean {
  if (ts.isCallExpression(node)) return PREDICATE.test(node.expression.getText());
  if (!ts.isBinaryExpression(node) || !COMPARISONS.includes(node.operatorToken.getText())) return false;
  return [node.left, node.right].some((operand) => isVersionConstant(operand) || OTHER_OPERAND.test(operand.getText()));
}

/** Whether this condition selects the version that a command needs. */
function selectsVersion(node: ts.Node): boolean {
  const { parent } = node;
  if (ts.isIfStatement(parent)) return parent.expression === node && isVersionConstant(parent.thenStatement);
  if (!ts.isConditionalExpression(parent)) return false;
  return parent.condition === node && [parent.whenTrue, parent.whenFalse].some(isVersionConstant);
}

/** Returns two mutants for each check, which force it to `true` and to `false`. The checks do not overlap. */
export function forcedVersionChecks(file: string, text: string): Mutant[] {
  const source = ts.createSourceFile(file, text, ts.ScriptTarget.Latest, true);
  const mutants: Mutant[] = [];
  const visit = (node: ts.Node): void => {
    if (!isVersionCheck(node) && !selectsVersion(node)) return ts.forEachChild(node, visit);
    const start = node.getStart();
    const line = source.getLineAndCharacterOfPosition(start).line + 1;
    const place = { file, line, start, end: node.getEnd(), isStatement: false, original: node.getText() };
    mutants.push({ ...place, replacement: 'true' }, { ...place, replacement: 'false' });
  };
  ts.forEachChild(source, visit);
  return mutants;
}

/** The forced checks that cannot change a result, each with the reason. */
const EQUIVALENTS: Readonly<Record<string, string>> = {
  'src/ledger/locks/gate.ts: tables.rulesVersion < HELD_CREDITS_VERSION is false':
    'it only saves time, because heldCreditsOf makes the same check',
  'src/ledger/record-applier.ts: tables.rulesVersion >= CONTROLS_VERSION is true':
    'under older rules, requestAt returns no label change that belongs to a transaction',
};

export function whyEquivalent({ file, original, replacement }: Mutant): string | undefined {
  return EQUIVALENTS[`${file}: ${original} is ${replacement}`];
}
