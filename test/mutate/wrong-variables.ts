/** Finds the mutants that read another variable or field of the same type, which the compiler would accept. */
import { join, resolve } from 'node:path';
import ts from 'typescript';
import { isUnmutated, type Mutant } from './mutants';
import { ROOT } from './source-lines';

const OPTIONS: ts.CompilerOptions = {
  target: ts.ScriptTarget.ES2025,
  module: ts.ModuleKind.Node16,
  lib: ['lib.es2025.d.ts', 'lib.esnext.array.d.ts', 'lib.esnext.collection.d.ts', 'lib.esnext.error.d.ts'],
  types: ['node'],
  typeRoots: [join(ROOT, 'node_modules/@types')],
  strict: true,
  noUncheckedIndexedAccess: true,
};

/** @param files relative to the repository's root */
export function wrongVariablesIn(files: readonly string[]): Mutant[] {
  const program = ts.createProgram(
    files.map((file) => resolve(ROOT, file)),
    OPTIONS,
  );
  const checker = program.getTypeChecker();
  return files.flatMap((file) => {
    const source = program.getSourceFile(resolve(ROOT, file))!;
    const mutants: Mutant[] = [];
    const visit = (node: ts.Node): void => {
      if (isUnmutated(node)) return;
      const [start, end] = [node.getStart(), node.getEnd()];
      for (const replacement of replacementsOf(checker, node)) {
        const line = source.getLineAndCharacterOfPosition(start).line + 1;
        mutants.push({ file, line, start, end, isStatement: false, original: node.getText(), replacement });
      }
      ts.forEachChild(node, visit);
    };
    ts.forEachChild(source, visit);
    return mutants;
  });
}

function replacementsOf(checker: ts.TypeChecker, node: ts.Node): string[] {
  if (ts.isIdentifier(node) && isRead(node)) return otherVariables(checker, node);
  return ts.isPropertyAccessExpression(node) && isRead(node) ? otherFields(checker, node) : [];
}

/** Whether a conditional expression can stand in the place of this one. */
function isRead(node: ts.Node): boolean {
  const { parent } = node;
  if ('name' in parent && parent.name === node) return false;
  if (ts.isBindingElement(parent) && parent.propertyName === node) return false;
  // Parentheses would end an optional chain, and separate a method from its object.
  if (ts.isOptionalChain(node) && ts.isOptionalChain(parent) && parent.expression === node) return false;
  if (ts.isCallExpression(parent) && parent.expression === node) return false;
  return !isAssigned(node);
}

function isAssigned(node: ts.Node): boolean {
  const { parent } = node;
  if (ts.isBinaryExpression(parent)) {
    const { kind } = parent.operatorToken;
    return parent.left === node && kind >= ts.SyntaxKind.FirstAssignment && kind <= ts.SyntaxKind.LastAssignment;
  }
  if (ts.isPrefixUnaryExpression(parent) || ts.isPostfixUnaryExpression(parent))
    return parent.operator === ts.SyntaxKind.PlusPlusToken || parent.operator === ts.SyntaxKind.MinusMinusToken;
  const isPattern = [
    ts.isArrayLiteralExpression,
    ts.isObjectLiteralExpression,
    ts.isPropertyAssignment,
    ts.isSpreadElement,
  ];
  return isPattern.some((is) => is(parent)) ? isAssigned(parent) : ts.isDeleteExpression(parent);
}

/** Whether the symbol is a parameter or a variable of a function, and has its value at this place. */
function isLocalAt({ valueDeclaration: declaration }: ts.Symbol, node: ts.Node): boolean {
  const whole = declaration && ts.findAncestor(declaration, (one) => !/Binding/.test(ts.SyntaxKind[one.kind]));
  if (!whole || !(ts.isVariableDeclaration(whole) || ts.isParameter(whole))) return false;
  const owner = whole.parent.parent;
  const loop = ts.isForOfStatement(owner) || ts.isForInStatement(owner) ? owner : undefined;
  return ts.findAncestor(whole, ts.isFunctionLike) !== undefined && (loop?.expression ?? whole).end <= node.getStart();
}

function hasTypeOf(checker: ts.TypeChecker, symbol: ts.Symbol, node: ts.Node): boolean {
  const [wanted, other] = [checker.getTypeAtLocation(node), checker.getTypeOfSymbol(symbol)];
  if (((wanted.flags | other.flags) & ts.TypeFlags.Any) !== 0) return false;
  const textOf = (type: ts.Type): string =>
    checker.typeToString(checker.getBaseTypeOfLiteralType(type), undefined, ts.TypeFormatFlags.NoTruncation);
  // The rest of a function does not care whether it may change an array.
  return textOf(wanted).replace(/^readonly /, '') === textOf(other).replace(/^readonly /, '');
}

function otherVariables(checker: ts.TypeChecker, node: ts.Identifier): string[] {
  const own = checker.getSymbolAtLocation(node);
  if (!own || !isLocalAt(own, node)) return [];
  return checker
    .getSymbolsInScope(node, ts.SymbolFlags.Variable)
    .filter((other) => other !== own && isLocalAt(other, node) && hasTypeOf(checker, other, node))
    .map(({ name }) => name);
}

/** Constants, such as the members of an enumeration, and the fields of libraries are left out. */
function otherFields(checker: ts.TypeChecker, node: ts.PropertyAccessExpression): string[] {
  const isOwnField = ({ name, valueDeclaration }: ts.Symbol): boolean =>
    /^[a-z]/.test(name) && valueDeclaration?.getSourceFile().isDeclarationFile === false;
  const prefix = node.getText().slice(0, -node.name.text.length);
  return checker
    .getPropertiesOfType(checker.getTypeAtLocation(node.expression).getNonNullableType())
    .filter((other) => other.name !== node.name.text && isOwnField(other) && hasTypeOf(checker, other, node))
    .map(({ name }) => prefix + name);
}
