/** A casbin model and its policy lines. The lines say which subject may perform which action on which object. */
import { type Assertion, Enforcer, Helper, type Model, newEnforcer, newModelFromString, Util } from 'casbin';
import { accountObject, type Action, ACTIONS, EVERYTHING } from './objects';
import { ReservedNames } from './reserved-names';
import { type ReadScope } from '../../partitions/history';
import { messageOf } from '../../platform/error-text';
import { MONITOR_ROLE, ROLE_PREFIX } from '../subjects';

/** The model that is used if the operator supplies none. It supports roles, and `*` at the end of an object. */
export const BUILT_IN_MODEL = `
[request_definition]
r = sub, obj, act
[policy_definition]
p = sub, obj, act
[role_definition]
g = _, _
[policy_effect]
e = some(where (p.eft == allow))
[matchers]
m = g(r.sub, p.sub) && keyMatch(r.obj, p.obj) && r.act == p.act
`;

/** Maximum number of lines in a policy. Each line costs about a microsecond for a decision that is not cached yet. */
export const MAX_LINES = 10_000;

const ACCOUNTS = 'account/';
const ALLOW_LIST_EFFECT = 'some(where (p_eft == allow))';
const FUNCTION_CALL_PATTERN = /\b\w+\([^()&|]*\)/g;
/** Quotes, brackets, control characters and unpaired surrogates, which casbin's parser may treat specially. */
const CSV_SYNTAX_PATTERN = /["()\p{Cc}\p{Cs}]/u;
const ACCOUNT_OBJECT_PATTERN = /^(\*|account\/([^*/]*\*|[^*/]+\/[^*]*\*?))$/;
const STREAM_OBJECT_PATTERN = /^(\*|stream\/[\w.-]*\*?)$/;
/** The objects that are valid for each action in the built-in model. */
const OBJECT_PATTERNS: Readonly<Record<Action, RegExp>> = {
  produce: STREAM_OBJECT_PATTERN,
  consume: STREAM_OBJECT_PATTERN,
  admin: STREAM_OBJECT_PATTERN,
  open: /^(\*|ledger\/[^*/]*\*?|account\/([^*/]*\*|[^*/]+\/[^*]*\*?))$/,
  transfer: /^(\*|(debit|credit)\/([^*/]*\*|[^*/]+\/[^*]*\*?))$/,
  read: ACCOUNT_OBJECT_PATTERN,
  force: ACCOUNT_OBJECT_PATTERN,
};

/** An invalid policy or model. The message says which line is wrong, and why. */
export class PolicyError extends Error {
  override readonly name = 'PolicyError';
}

export class Policy {
  private readonly rules: Assertion;
  private readonly lines: readonly string[][];
  private readonly onlyAllows: boolean;
  /**
   * A fast function that compares only the object. It is used if the model's matcher needs no other comparison.
   * Undefined if the slower casbin enforcer is needed.
   */
  private readonly matchesObject: ((object: string, pattern: string) => boolean) | undefined;
  /** The conditions of a matcher of the plain form `a && b && c`, or undefined for any other matcher. */
  private readonly conditions: ReadonlySet<string> | undefined;

  private cachedReservedNames: ReservedNames | undefined;
  /** The token roles that the policy mentions, including their prefix. */
  readonly tokenRoles: ReadonlySet<string>;

  private constructor(private readonly enforcer: Enforcer) {
    const model = enforcer.getModel();
    this.rules = definition(model, 'p');
    this.lines = this.rules.policy;
    this.onlyAllows = definition(model, 'e').value === ALLOW_LIST_EFFECT;
    this.conditions = conditionsOf(definition(model, 'm').value);
    this.matchesObject =
      this.isSimpleAllowList && this.rules.tokens.length === 3 ? objectMatcher(this.conditions) : undefined;
    this.tokenRoles = new Set([...this.subjects()].filter((name) => name.startsWith(ROLE_PREFIX)));
  }

  /**
   * Parses lines for the built-in model. This is synchronous, so that no call can run between applying a new policy and
   * enforcing it.
   * @throws PolicyError
   */
  static parse(lines: string): Policy {
    const model = parseModel(BUILT_IN_MODEL);
    readLines(lines, model, true);
    const enforcer = new Enforcer();
    enforcer.setModel(model);
    enforcer.initRmMap();
    const roles = definition(model, 'g');
    roles.rm = enforcer.getRoleManager();
    // The promise can be ignored. casbin's default role manager adds the link before returning the promise, and the
    // promise cannot reject when two names are given.
    for (const [member = '', role = ''] of roles.policy) void roles.rm.addLink(member, role);
    return new Policy(enforcer);
  }

  /** Parses lines for the given model, or for the built-in one. Rejects with a PolicyError. */
  static async read(lines: string, model?: string): Promise<Policy> {
    if (model === undefined) return Policy.parse(lines);
    const parsed = parseModel(model);
    readLines(lines, parsed, false);
    try {
      const enforcer = await newEnforcer(parsed);
      await enforcer.buildRoleLinks();
      const policy = new Policy(enforcer);
      policy.validateByEvaluating();
      // The permissions of a subject and its roles are combined as a union, so an allow rule for a role would override
      // a deny rule for the subject.
      if (policy.isSimpleAllowList || policy.tokenRoles.size === 0) return policy;
      throw new Error(`${ROLE_PREFIX} needs a model that only allows, and matches subjects with == or g()`);
    } catch (error) {
      throw new PolicyError(`The model cannot be used: ${clauseOf(error)}.`, { cause: error });
    }
  }

  /**
   * Evaluates every line once, because an unknown function in the matcher or a bad pattern in a line causes an error
   * only during evaluation.
   */
  private validateByEvaluating(): void {
    this.enforce('', EVERYTHING, 'read', []);
    for (const line of this.lines) this.enforce(line[0] ?? '', line[1] ?? '', line[2] as Action, [line]);
  }

  /** Returns the union of the permissions of these subjects and roles. */
  grantsOf(...names: readonly string[]): SubjectPolicy {
    return new SubjectPolicy(names, this);
  }

  /** Returns all subjects and roles that the policy names. */
  subjects(): Set<string> {
    return new Set([...this.lines, ...this.roleLines].map((line) => line[0] ?? ''));
  }

  hasRole(subject: string, role: string): boolean {
    return this.roleLines.length > 0 && this.enforcer.getRoleManager().syncedHasLink?.(subject, role) === true;
  }

  private get roleLines(): readonly string[][] {
    return this.enforcer.getModel().model.get('g')?.get('g')?.policy ?? [];
  }

  /**
   * Returns only the lines that can apply to a subject and an action. This saves time, because matching thousands of
   * lines takes milliseconds. Returns all lines if the matcher does not have a recognised form.
   */
  linesFor(subject: string, action: Action): readonly string[][] {
    const { conditions } = this;
    if (!conditions) return this.lines;
    const roles = this.enforcer.getRoleManager() as ReturnType<Enforcer['getRoleManager']> | undefined;
    return this.lines.filter((line) => {
      const policyType = line[0] ?? '';
      if (conditions.has('r_sub==p_sub') && policyType !== subject) return false;
      if (conditions.has('g(r_sub,p_sub)') && roles?.syncedHasLink?.(subject, policyType) === false) return false;
      return !conditions.has('r_act==p_act') || line[2] === action;
    });
  }

  /** The subjects that may change the policy and the access keys. */
  admins(): string[] {
    return [...this.subjects()].filter((subject) => this.grantsOf(subject).allows('admin', EVERYTHING));
  }

  /**
   * The account names that the policy reserves for tenants. Undefined if the model does not compare objects in a
   * recognised way, in which case no names are reserved.
   */
  get reservedNames(): ReservedNames | undefined {
    return this.matchesObject && (this.cachedReservedNames ??= new ReservedNames(this.lines));
  }

  /**
   * Whether the model has only allow rules and matches by subject. If so, a subject without a matching line has no
   * permission.
   */
  get isSimpleAllowList(): boolean {
    const { conditions, onlyAllows } = this;
    return onlyAllows && (conditions?.has('r_sub==p_sub') === true || conditions?.has('g(r_sub,p_sub)') === true);
  }

  /** Whether the policy has only allow lines, each of which names one object or all objects with a prefix. */
  get matchesByPrefix(): boolean {
    return this.matchesObject !== undefined;
  }

  /** Whether an object is compared only up to the first `*` of a line. */
  get hasWildcards(): boolean {
    return this.conditions?.has('keyMatch(r_obj,p_obj)') === true;
  }

  /** Whether a permission on `*` implies the permission on every object. This is false if the model has deny rules. */
  get wildcardCoversAll(): boolean {
    return this.onlyAllows;
  }

  /**
   * Whether the subject may perform the action on the object.
   * @param lines the result of `linesFor` for the subject and the action
   */
  allows(subject: string, object: string, action: Action, lines: readonly string[][]): boolean {
    const { matchesObject } = this;
    if (matchesObject) return lines.some((line) => matchesObject(object, line[1] ?? ''));
    return this.enforce(subject, object, action, lines);
  }

  private enforce(subject: string, object: string, action: Action, lines: readonly string[][]): boolean {
    this.rules.policy = lines as string[][];
    try {
      return this.enforcer.enforceSync(subject, object, action);
    } finally {
      this.rules.policy = this.lines as string[][];
    }
  }
}

/** The part of a policy that applies to one subject and its roles. */
export class SubjectPolicy {
  private readonly rulesByAction = new Map<Action, { readonly lines: readonly string[][]; readonly all: boolean }>();

  constructor(
    private readonly names: readonly string[],
    private readonly policy: Policy,
  ) {}

  allows(action: Action, object: string): boolean {
    const { lines, all } = this.actionRules(action);
    if (all) return true;
    if (lines.length === 0 && this.policy.isSimpleAllowList) return false;
    return this.names.some((name) => this.policy.allows(name, object, action, lines));
  }

  get isMonitor(): boolean {
    return this.names.some((name) => this.policy.hasRole(name, MONITOR_ROLE));
  }

  /** Whether the subject may perform this action on every object. */
  allowsAll(action: Action): boolean {
    return this.actionRules(action).all;
  }

  /**
   * Returns false if there is no object on which the subject may perform this action. If the matcher has an
   * unrecognised form, only specific objects can be checked, so the result is always true.
   */
  allowsAny(action: Action): boolean {
    return !this.policy.isSimpleAllowList || this.actionRules(action).lines.length > 0;
  }

  /**
   * Whether the action is allowed on every object with this prefix. The check uses the prefix followed by U+0000 as the
   * object. No name contains U+0000, so only a line that covers the whole prefix can match.
   */
  allowsPrefix(action: Action, prefix: string): boolean {
    return this.allowsAll(action) || (this.policy.matchesByPrefix && this.allows(action, `${prefix}\0`));
  }

  allowsAnyWithPrefix(action: Action, prefix: string): boolean {
    if (!this.policy.matchesByPrefix) return this.allowsAny(action);
    return (
      this.allowsPrefix(action, prefix) || this.actionRules(action).lines.some((line) => line[1]?.startsWith(prefix))
    );
  }

  /** Returns the accounts that the subject may read, or undefined if the model can only decide about one at a time. */
  readScope(): ReadScope | undefined {
    if (!this.policy.matchesByPrefix) return undefined;
    const exact: string[] = [];
    const prefixes: string[] = [];
    for (const [, object = ''] of this.actionRules('read').lines) {
      const wildcardAt = this.policy.hasWildcards ? object.indexOf('*') : -1;
      const text = wildcardAt < 0 ? object : object.slice(0, wildcardAt);
      // Such characters occur in no account's name, and Postgres refuses them.
      if (text.includes('\0') || /\p{Cs}/u.test(text)) continue;
      if (text.startsWith(ACCOUNTS)) (wildcardAt < 0 ? exact : prefixes).push(text.slice(ACCOUNTS.length));
      else if (wildcardAt >= 0 && ACCOUNTS.startsWith(text)) prefixes.push('');
    }
    return { exact, prefixes };
  }

  /** Whether a payment by the subject may open this account in a ledger with `auto_open`. */
  mayOpenByPaying(ledger: string, name: string): boolean {
    const cachedReservedNames = this.policy.reservedNames;
    if (!cachedReservedNames || this.allowsAll('transfer') || this.allows('open', accountObject('open', ledger, name)))
      return true;
    const mayDebit = this.allows('transfer', accountObject('debit', ledger, name));
    return cachedReservedNames.mayOpen(ledger, name, this.actionRules('transfer').lines, mayDebit);
  }

  private actionRules(action: Action): { readonly lines: readonly string[][]; readonly all: boolean } {
    let actionRules = this.rulesByAction.get(action);
    if (!actionRules) {
      const { policy, names } = this;
      const lines = [...new Set(names.flatMap((name) => policy.linesFor(name, action)))];
      const hasNoPermission = lines.length === 0 && policy.isSimpleAllowList;
      const all =
        !hasNoPermission &&
        policy.wildcardCoversAll &&
        names.some((name) => policy.allows(name, EVERYTHING, action, lines));
      actionRules = { lines, all };
      this.rulesByAction.set(action, actionRules);
    }
    return actionRules;
  }
}

function parseModel(text: string): Model {
  let model: Model;
  try {
    model = newModelFromString(text.replace(/\r\n?/g, '\n'));
  } catch (error) {
    throw new PolicyError(`The model cannot be read: ${clauseOf(error)}.`, { cause: error });
  }
  const request = definition(model, 'r').tokens.join(', ');
  if (request !== 'r_sub, r_obj, r_act') {
    throw new PolicyError(`The model's request_definition must be "r = sub, obj, act", not "${request}".`);
  }
  const fields = definition(model, 'p').tokens.join(', ');
  if (!/^p_sub, p_obj, p_act(, p_eft)?$/.test(fields)) {
    throw new PolicyError(
      `The model's policy_definition must be "p = sub, obj, act", with eft or without, not "${fields}".`,
    );
  }
  return model;
}

/**
 * Loads and validates the lines. casbin itself would ignore lines of an unknown kind and accept any number of fields.
 */
function readLines(text: string, model: Model, isBuiltInModel: boolean): void {
  const kinds = ['p', 'g'].flatMap((section) => [...(model.model.get(section)?.entries() ?? [])]);
  const lines = text.split(/\r\n?|\n/);
  if (lines.length > MAX_LINES) throw new PolicyError(`A policy has at most ${MAX_LINES} lines, not ${lines.length}.`);
  for (const [at, line] of lines.entries()) {
    if (/^\s*(#|$)/.test(line)) continue;
    const location = `Line ${at + 1} of the policy, ${JSON.stringify(line)}`;
    const lineCountsBefore = kinds.map(([, { policy }]) => policy.length);
    try {
      loadLine(line, model);
    } catch (error) {
      throw new PolicyError(`${location}, cannot be read: ${clauseOf(error)}.`, { cause: error });
    }
    const [kind, assertion] = kinds.find(([, { policy }], i) => policy.length > (lineCountsBefore[i] ?? 0)) ?? [];
    if (kind === undefined || !assertion) {
      throw new PolicyError(`${location}, must begin with ${kinds.map(([name]) => name).join(' or ')}.`);
    }
    const fields = assertion.policy.at(-1) ?? [];
    const expectedFields = kind.startsWith('g') ? assertion.value.split(',').length : assertion.tokens.length;
    if (fields.length !== expectedFields || fields.includes('')) {
      throw new PolicyError(`${location}, must have ${expectedFields} fields after "${kind}", none of them empty.`);
    }
    if (isBuiltInModel && kind === 'p') checkPermissionLine(fields, location);
  }
}

/**
 * Adds a line to the model. casbin creates a CSV parser for each line, which would block a node for about a second on
 * the longest policy. It therefore gets only the lines that cannot simply be split at their commas.
 */
function loadLine(line: string, model: Model): void {
  const [kind = '', ...fields] = line.split(',').map((field) => field.trim());
  const assertion = CSV_SYNTAX_PATTERN.test(line) ? undefined : model.model.get(kind.charAt(0))?.get(kind);
  if (assertion) assertion.policy.push(fields);
  else Helper.loadPolicyLine(line, model);
}

function checkPermissionLine([, object = '', action = '']: readonly string[], location: string): void {
  const objectPattern = (OBJECT_PATTERNS as Partial<Record<string, RegExp>>)[action];
  if (!objectPattern) {
    throw new PolicyError(`${location}, has the unknown action "${action}"; there are ${ACTIONS.join(', ')}.`);
  }
  if (objectPattern.test(object)) return;
  const examples: Partial<Record<string, string>> = {
    open: '*, ledger/EUR or account/USD/shop:*',
    transfer: '*, debit/USD/shop:* or credit/USD/*',
    read: '* or account/USD/shop:*',
    force: '* or account/USD/shop:*',
    produce: '* or stream/orders',
    consume: '* or stream/orders',
    admin: '* or stream/orders',
  };
  throw new PolicyError(
    `${location}, has an object that is not valid for "${action}"; write ${examples[action] ?? '*'}, with a * only at the end.`,
  );
}

function definition(model: Model, section: string): Assertion {
  const sectionAssertion = model.model.get(section)?.get(section);
  if (!sectionAssertion) throw new PolicyError(`The model has no definition of "${section}".`);
  return sectionAssertion;
}

/**
 * Returns a fast function that compares objects, or undefined if the matcher's form is not recognised.
 * @param conditions the conditions of a matcher that matches subjects in a recognised way
 */
function objectMatcher(
  conditions: ReadonlySet<string> | undefined,
): ((object: string, pattern: string) => boolean) | undefined {
  if (conditions?.size !== 3 || !conditions.has('r_act==p_act')) return undefined;
  if (conditions.has('r_obj==p_obj')) return (object, pattern) => object === pattern;
  return conditions.has('keyMatch(r_obj,p_obj)') ? (object, pattern) => Util.keyMatchFunc(object, pattern) : undefined;
}

function conditionsOf(matcher: string): ReadonlySet<string> | undefined {
  if (/[|!?]/.test(matcher) || /[()]/.test(matcher.replace(FUNCTION_CALL_PATTERN, ''))) return undefined;
  return new Set(matcher.split('&&').map((condition) => condition.replace(/\s/g, '')));
}

function clauseOf(error: unknown): string {
  return messageOf(error).replace(/\.$/, '');
}
