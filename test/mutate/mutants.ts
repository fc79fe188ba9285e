/** Finds the small changes of a source file that a test should notice. */
import ts from 'typescript';

export interface Mutant {
  /** Relative to the repository's root. */
  readonly file: string;
  readonly line: number;
  /** The range of the replaced expression or statement, in UTF-16 code units. */
  readonly start: number;
  readonly end: number;
  readonly isStatement: boolean;
  readonly original: string;
  readonly replacement: string;
}

export type NumberedMutant = Mutant & { readonly number: number };

const OPERATORS: Readonly<Record<string, readonly string[]>> = {
  '<': ['<=', '>='],
  '<=': ['<', '>'],
  '>': ['>=', '<='],
  '>=': ['>', '<'],
  '===': ['!=='],
  '!==': ['==='],
  '&&': ['||'],
  '||': ['&&'],
  '+': ['-'],
  '-': ['+'],
  '*': ['/'],
  '/': ['*'],
  '+=': ['-='],
  '-=': ['+='],
  '||=': ['='],
  '&&=': ['='],
};
const METHODS: Readonly<Record<string, string>> = {
  some: 'every',
  every: 'some',
  min: 'max',
  max: 'min',
  floor: 'ceil',
  ceil: 'floor',
  startsWith: 'endsWith',
  endsWith: 'startsWith',
};
/** A message changes no decision, and an assertion never fails in a correct program. */
const UNMUTATED_CALL =
  /^(?:super|assert\w*|invariant\w*|(?:\w+\.)*(?:log|logger|events)\??(?:\.(?:debug|info|warn|error)|\[.*\]))$/;

/** @param isWanted selects the lines, which are numbered from 1 */
export function mutantsOf(file: string, text: string, isWanted: (line: number) => boolean = () => true): Mutant[] {
  const source = ts.createSourceFile(file, text, ts.ScriptTarget.Latest, true);
  const mutants: Mutant[] = [];
  const visit = (node: ts.Node): void => {
    if (isUnmutated(node)) return;
    const [start, end] = [node.getStart(), node.getEnd()];
    const lineAt = (position: number): number => source.getLineAndCharacterOfPosition(position).line + 1;
    const line = lineAt(ts.isBinaryExpression(node) ? node.operatorToken.getStart() : start);
    for (const replacement of isWanted(line) ? new Set(replacementsOf(node)) : [])
      mutants.push({
        file,
        line,
        start,
        end,
        isStatement: ts.isStatement(node),
        original: node.getText(),
        replacement,
      });
    ts.forEachChild(node, visit);
  };
  ts.forEachChild(source, visit);
  return mutants;
}

export function isUnmutated(node: ts.Node): boolean {
  if (ts.isExpressionStatement(node)) return isUnmutated(node.expression);
  if (ts.isCallExpression(node)) return UNMUTATED_CALL.test(node.expression.getText());
  if (ts.isNewExpression(node)) return node.expression.getText().endsWith('Error');
  return ts.isTypeNode(node) || ts.isEnumDeclaration(node) || ts.isInterfaceDeclaration(node);
}

function replacementsOf(node: ts.Node): string[] {
  const { parent } = node;
  const isCondition =
    (ts.isIfStatement(parent) && parent.expression === node) ||
    (ts.isConditionalExpression(parent) && parent.condition === node);
  // A loop that stops after its first pass goes unnoticed if every test has only one of a kind.
  const isLoopBody = ts.isIterationStatement(parent, false) && parent.statement === node;
  const isLeftAnyway = ts.isBlock(node) && node.statements.some(ts.isBreakStatement);
  return [
    ...(isCondition ? ['true', 'false'] : []),
    ...(isLoopBody && !isLeftAnyway ? [`{ ${node.getText()} break; }`] : []),
    ...ownReplacementsOf(node),
  ];
}

function ownReplacementsOf(node: ts.Node): string[] {
  if (node.kind === ts.SyntaxKind.TrueKeyword) return ['false'];
  if (node.kind === ts.SyntaxKind.FalseKeyword) return ['true'];
  if (ts.isExpressionStatement(node) || ts.isThrowStatement(node)) return [';'];
  if (ts.isPrefixUnaryExpression(node) && node.operator === ts.SyntaxKind.ExclamationToken)
    return [`!${node.getText()}`];
  if (ts.isBinaryExpression(node)) {
    const [left, operator, right] = [node.left.getText(), node.operatorToken.getText(), node.right.getText()];
    if (operator.startsWith('+') && [left, right].some((operand) => /^['"`]/.test(operand))) return [];
    const operand = (part: ts.Node): string => (ts.isBinaryExpression(part) ? `(${part.getText()})` : part.getText());
    const swapped = (OPERATORS[operator] ?? []).map((other) => `${operand(node.left)} ${other} ${operand(node.right)}`);
    // A forgotten part of a guard is the commonest bug in one.
    return operator === '&&' || operator === '||' ? [...swapped, left, right] : swapped;
  }
  if (!ts.isCallExpression(node) || !ts.isPropertyAccessExpression(node.expression) || ts.isOptionalChain(node))
    return [];
  const { expression: target, name } = node.expression;
  if (name.text === 'filter') return [target.getText()];
  const rest = node.getText().slice(name.getEnd() - node.getStart());
  return Object.hasOwn(METHODS, name.text) ? [`${target.getText()}.${METHODS[name.text]}${rest}`] : [];
}
