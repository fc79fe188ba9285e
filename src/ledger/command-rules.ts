/** The rule that applies each command. commands/definitions.ts defines the commands. */
import { type AccountingCommand } from './accounting/accounting-commands';
import { type Command, type EncodedStep } from './commands/commands';
import { type CommandOf } from './commands/definitions';
import { ResultCode } from './commands/result-codes';
import { followsCurrentRules } from './cross-transfer-views';
import { InFlightReader } from './in-flight-reader';
import { labelTransfer } from './labels/label-rules';
import { type CrossTransferRules } from './legacy/cross-transfer-rules';
import { LegacyRules } from './legacy/legacy-rules';
import { Gate } from './locks/gate';
import { type MetadataCommand, isMetadataCommand } from './metadata/metadata-rules';
import { ClaimRules } from './participant/claim-rules';
import { DeliveryRules } from './participant/delivery-rules';
import { ExpirySteps } from './participant/expiry-steps';
import { ThreeStepTransfers } from './participant/three-step-transfers';
import { commitRound, lockRows } from './participant/round-rules';
import { SideRules } from './participant/side-rules';
import { type ApplyContext } from './rules/apply-context';
import { MoneyRules } from './rules/money-rules';
import { NoteKind, noteKey } from './tables/note-table';
import { type Tables } from './tables/tables';
import { applyOnce } from './rules/change-keys';
import { COORDINATOR_VERSION } from './commands/versions';

/** All rules of one state. */
export class RuleSet {
  readonly current: MoneyRules;
  readonly legacy: LegacyRules;
  readonly gate: Gate;
  readonly claims: ClaimRules;
  readonly threeStepTransfers: ThreeStepTransfers;
  readonly expirySteps: ExpirySteps;
  readonly deliveries: DeliveryRules;

  constructor(
    readonly tables: Tables,
    readonly context: ApplyContext,
  ) {
    this.current = new MoneyRules(tables);
    const { accounts, posting, transfers } = this.current;
    const side = new SideRules(tables, accounts, posting);
    this.legacy = new LegacyRules(tables);
    this.gate = new Gate(tables, new InFlightReader(tables));
    this.claims = new ClaimRules(tables, transfers);
    this.threeStepTransfers = new ThreeStepTransfers(tables, posting, side, this.gate);
    this.expirySteps = new ExpirySteps(tables, transfers.holds, this.gate);
    this.deliveries = new DeliveryRules(tables, side, (command) => !isMetadataCommand(command) && this.apply(command));
  }

  get isCurrent(): boolean {
    return this.tables.rulesVersion >= COORDINATOR_VERSION;
  }

  /** The rules of money of the active version. */
  get money(): MoneyRules {
    return this.isCurrent ? this.current : this.legacy;
  }

  /** Applies a command that takes one record. Returns false, without an outcome, if it is malformed. */
  apply(command: Exclude<Command, MetadataCommand>): boolean {
    const rule = RULES[command.kind] as Rule<Command>;
    return applyOnce(this.tables, command, this.context, () => rule(command, this, this.context));
  }

  /** Like `apply`, for a step whose transfer is still encoded. */
  applyStep(step: EncodedStep): boolean {
    const { context, threeStepTransfers } = this;
    if (this.isCurrent && step.kind === 'start_crossing' && step.isThreeStep === true)
      return threeStepTransfers.start(step, context);
    if (this.isCurrent && step.kind === 'reserve_crossing' && step.time !== undefined)
      return threeStepTransfers.reserve(step, step.time, context);
    return this.legacy.crossTransfers.apply(step, context);
  }
}

/** Writes the outcome of a command, or returns false if the command is malformed. */
type Rule<C> = (command: C, rules: RuleSet, context: ApplyContext) => boolean | void;

/** These commands are applied from their bytes; see RecordApplier. One that gets here is malformed. */
const decodedInPlace = (): boolean => false;
const accounting: Rule<AccountingCommand> = (command, { money }, context) => money.accounting.apply(command, context);
const legacyStep: Rule<Parameters<CrossTransferRules['apply']>[0]> = (step, { legacy }, context) =>
  legacy.crossTransfers.apply(step, context);

/** Settings cannot change once a ledger exists, because ids and accounts may depend on them. */
const setting: Rule<CommandOf<'use_placement_keys' | 'set_dedup_age'>> = (command, { tables }, context) => {
  if (tables.ledgers.count === 0) {
    if (command.kind === 'set_dedup_age') tables.dedupAge = command.ageMs * 1000;
    else tables.notes.add(NoteKind.PLACEMENT_KEYS, noteKey(0), Uint8Array.from(command.placesIds ? [1] : []));
  }
  context.writeResult(ResultCode.OK);
};

const RULES: { readonly [C in Exclude<Command, MetadataCommand> as C['kind']]: Rule<C> } = {
  transfer: decodedInPlace,
  refer: decodedInPlace,
  split: decodedInPlace,
  start_crossing: decodedInPlace,
  reserve_crossing: decodedInPlace,
  label_transfer: (command, { tables }, context) => labelTransfer(tables, command, context),
  open_account: (command, { money }, context) => money.accounts.openAccount(command, context),
  update_account: (command, { money }, context) => money.accounts.updateAccount(command, context),
  create_ledger: (command, { money }, context) => money.accounts.createLedger(command, context),
  expire_hold: (_, { money, expirySteps }, context) =>
    expirySteps.startExpiry(money.transfers.holds.expire(context), context),
  use_placement_keys: setting,
  set_dedup_age: setting,
  set_chart: accounting,
  close_period: accounting,
  seal_period: accounting,
  set_time_zone: accounting,
  claim_id: (command, { claims, gate }, context) =>
    gate.admitsClaim(command.id) ? claims.apply(command, context) : gate.postpone(context),
  lock_rows: (command, { tables }, context) => lockRows(tables, command, context),
  commit_round: (command, { tables }, context) => commitRound(tables, command, context),
  apply_round: (command, { deliveries }, context) => deliveries.begin(command, context),
  decide_crossing: (command, rules, context) => {
    const open = rules.tables.crossTransfers.openAt(command.start);
    const isThreeStep = open !== undefined && open.kind !== 'expiry' && followsCurrentRules(rules.tables, open);
    return isThreeStep
      ? rules.threeStepTransfers.decide(open, command.result, context)
      : legacyStep(command, rules, context);
  },
  resolve_crossing: (command, rules, context) =>
    rules.isCurrent && command.transfer === undefined
      ? rules.expirySteps.release(command, context)
      : command.time === undefined && legacyStep(command, rules, context),
  finish_crossings: (command, { expirySteps }, context) => expirySteps.finish(command, context),
  settle_crossing: legacyStep,
  check_crossing: legacyStep,
};
