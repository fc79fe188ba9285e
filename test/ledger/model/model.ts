import {
  type Command,
  type TransactionPosition,
  type LimitSpec,
  type ReferringCommand,
  type TransferCommand,
} from '../../../src/ledger/codecs/command-codec';
import { FIRST_NUMBER } from '../../../src/ledger/tables/first-number';
import { readDecimal, toMinor } from './decimals';
import { dropsLimit, hasOwnLimits, limitsOf, paymentOf, spend } from './spending';
import {
  BURNS,
  contentOf,
  keyOf,
  type Content,
  type Facts,
  type ModelAccount,
  type ModelHold,
  type ModelLedger,
  type ModelOutcome,
  sortedLabels,
  textOf,
} from './facts';
import { checkpointFacts } from './undo';
import { decide, difference, find, validationError, type Decision } from './transfers';
import { type Send, type SplitCommand } from '../../../src/ledger/commands/split-command';
import { applyToBooks, entryOf, type Opening, openingOf } from './books';
import { areMet } from './conditions';
import { areTermsEqual, grantError, grantsInSend, hasNoRoom, namedSources, timeOfUsage } from './grants';
import { transfersOf } from './splits';

type Of<K extends Command['kind']> = Extract<Command, { kind: K }>;
type AnyTransfer = TransferCommand | ReferringCommand;

/**
 * A slow and simple reference implementation of the ledger rules, using objects, maps and bigints. It is based on
 * docs/rules-of-money.md, not on the code. The state machine must produce the same outcomes.
 */
export class Model {
  facts: Facts = {
    ledgers: new Map(),
    accounts: [],
    transfers: new Map(),
    holds: [],
    holdOf: new Map(),
    groups: new Map(),
    splits: new Map(),
  };
  rulesVersion = Infinity;
  private offset = 0;
  private time = 0;
  private last: Decision | undefined;
  /** The digest of each change that was made with an idempotency key. */
  private readonly changes = new Map<string, string>();

  /** Applies a batch and returns the outcome of each command. The transfers of a transaction must be consecutive. */
  applyAll(commands: readonly Command[], base: number, time: number): ModelOutcome[] {
    const outcomes: ModelOutcome[] = [];
    for (const ledger of this.facts.ledgers.values())
      Object.assign(ledger, {
        hasRules6: this.rulesVersion >= 6,
        hasRules7: this.rulesVersion >= 7,
        hasRules9: this.rulesVersion >= 9,
        hasRules10: this.rulesVersion >= 10,
      });
    while (outcomes.length < commands.length) {
      const command = commands[outcomes.length] as Command;
      this.offset = base + outcomes.length;
      this.time = time;
      const group = 'group' in command && command.kind !== 'label_transfer' ? command.group : undefined;
      const first = outcomes.length - (group?.index ?? 0);
      const members = group ? commands.slice(first, first + group.size) : [command];
      // Older rules cannot decode labels, and a transaction is malformed as a whole if one of its transfers is.
      if (this.rulesVersion < 4 && members.some(needsVersion4)) outcomes.push(this.answer('malformed_record'));
      else if (command.kind === 'split')
        outcomes.push(...this.split(commands.slice(outcomes.length, outcomes.length + command.size) as SplitCommand[]));
      else if (group === undefined) outcomes.push(this.applyOnce(command));
      else
        outcomes.push(
          ...this.group(group, commands.slice(outcomes.length, outcomes.length + group.size) as AnyTransfer[]),
        );
    }
    return outcomes;
  }

  private applyOnce(command: Command): ModelOutcome {
    const key = Buffer.from(command.guard?.key ?? '', 'base64').toString('hex');
    const [id, digest] = [key.slice(0, 32), key.slice(32)];
    if (this.changes.get(id) === digest) return { ...this.answer('ok'), replayed: true };
    if (this.changes.has(id)) return this.answer('exists_with_different_change');
    const outcome = this.apply(command);
    if (key !== '' && outcome.result === 'ok') this.changes.set(id, digest);
    return outcome;
  }

  private apply(command: Command): ModelOutcome {
    switch (command.kind) {
      case 'create_ledger':
        return this.createLedger(command);
      case 'open_account':
        return this.openAccount(command);
      case 'update_account':
        return this.updateAccount(command);
      case 'expire_hold':
        return this.expire();
      case 'set_dedup_age':
        throw new Error('The model remembers for ever.');
      case 'label_transfer':
        return this.label(command);
      case 'set_chart':
      case 'set_time_zone':
      case 'close_period':
      case 'seal_period': {
        const result = applyToBooks(this.facts, command, this.time);
        return result === 'replayed' ? { ...this.answer('ok'), replayed: true } : this.answer(result);
      }
      case 'transfer':
      case 'refer':
        return this.transfer(contentOf(command));
      default:
        throw new Error(`The model has no rule for ${command.kind}.`);
    }
  }

  private answer(result: string, amount = 0n): ModelOutcome {
    return { result, replayed: false, amount, effect: 'none', hold: 0, offset: this.offset, time: this.time };
  }

  private createLedger(command: Of<'create_ledger'>): ModelOutcome {
    const { code, scale, autoOpen, defaultMinBalance: min, defaultMaxBalance: max } = command;
    const halfUp = command.rounding === 1;
    const old = this.facts.ledgers.get(code);
    if (old === undefined) {
      const { offset, time } = this;
      this.facts.ledgers.set(code, {
        code,
        scale,
        autoOpen,
        halfUp,
        min,
        max,
        offset,
        time,
        chart: undefined,
        closes: [],
        firstZone: command.timeZone,
        zone: command.timeZone,
        hasRules6: this.rulesVersion >= 6,
        hasRules7: this.rulesVersion >= 7,
        hasRules9: this.rulesVersion >= 9,
        hasRules10: this.rulesVersion >= 10,
      });
      return this.answer('ok');
    }
    if (old.scale !== scale) return this.answer('exists_with_different_scale');
    if (old.autoOpen !== autoOpen || old.halfUp !== halfUp) return this.answer('exists_with_different_options');
    if (![undefined, old.firstZone ?? 'UTC', old.zone].includes(command.timeZone))
      return this.answer('exists_with_different_options');
    if (old.min !== min || old.max !== max) return this.answer('exists_with_different_limits');
    return { ...this.answer('ok'), replayed: true, offset: old.offset, time: old.time };
  }

  private limit(
    spec: LimitSpec,
    side: 'min' | 'max',
    ledger: ModelLedger,
    defaults: Opening = ledger,
  ): bigint | undefined | string {
    if (spec.kind === 'none') return undefined;
    if (spec.kind === 'default') return defaults[side];
    const sign = spec.text.startsWith('-') ? -1n : 1n;
    const minor = toMinor(readDecimal(spec.text.replace('-', '')), ledger.scale, false);
    return typeof minor === 'string' ? minor : sign * minor;
  }

  private openAccount(command: Of<'open_account'>): ModelOutcome {
    const old = find(this.facts, { name: command.name });
    const ledger = this.facts.ledgers.get(command.ledger);
    const metadata = command.metadata.toString('hex');
    const imported = command.importedTime ?? 0;
    if (old === undefined && ledger === undefined) return this.answer('ledger_not_found');
    if (old === undefined && imported > this.time) return this.answer('imported_time_in_future');
    if (old !== undefined && old.ledger !== ledger) return this.answer('exists_with_different_ledger');
    const known = ledger as ModelLedger;
    const opening = openingOf(known, command.name);
    const hasZeroMinimum = known.hasRules9 && command.grant !== undefined && command.min.kind === 'default';
    const limitsWith = (defaults?: Opening) =>
      (['min', 'max'] as const).map((side) => this.limit(command[side], side, known, defaults));
    if (old === undefined) {
      if (opening === undefined) return this.answer('account_not_in_chart');
      const [min, max] = limitsWith(opening);
      const problem = [min, max].find((limit) => typeof limit === 'string');
      if (problem !== undefined) return this.answer(problem);
      const hasOwn = min !== opening.min || max !== opening.max || command.spendingLimits;
      if (hasOwn && command.guard?.obeysLocks && entryOf(known, command.name)?.locked)
        return this.answer('setting_locked');
      const { grant, spendingLimits } = command;
      if (
        command.guard?.keepsLimits &&
        spendingLimits &&
        dropsLimit({ ledger: known, name: command.name }, spendingLimits)
      )
        return this.answer('spending_limit_dropped');
      const ownMin = hasZeroMinimum ? 0n : (min as bigint);
      const refusal = grant && grantError(this.facts, command.name, known, grant, ownMin, this.time);
      if (refusal) return this.answer(refusal);
      const account = this.open({
        name: command.name,
        ledger: known,
        min: ownMin,
        max: max as bigint,
        userData: command.userData,
        metadata,
        imported,
      });
      Object.assign(account, { grant, spendingLimits });
      return this.answer('ok');
    }
    const isOldMin = (min: unknown): boolean => old.min === min || (hasZeroMinimum && old.min === 0n);
    if (![limitsWith(opening), limitsWith(known)].some(([min, max]) => isOldMin(min) && old.max === max))
      return this.answer('exists_with_different_limits');
    if (command.spendingLimits && !hasOwnLimits(old, command.spendingLimits))
      return this.answer('exists_with_different_limits');
    if (old.userData !== command.userData) return this.answer('exists_with_different_user_data');
    if (old.metadata !== metadata) return this.answer('exists_with_different_metadata');
    if (old.imported !== imported) return this.answer('exists_with_different_imported_time');
    if (!areTermsEqual(old.grant, command.grant)) return this.answer('exists_with_different_grant');
    return { ...this.answer('ok'), replayed: true, offset: old.offset, time: old.time };
  }

  private open(
    account: Pick<ModelAccount, 'name' | 'ledger' | 'min' | 'max' | 'userData' | 'metadata' | 'imported'>,
  ): ModelAccount {
    const nothing = { debits: 0n, credits: 0n, debitsHeld: 0n, creditsHeld: 0n, version: 0, closed: false };
    const opened = { ...account, ...nothing, spent: [], offset: this.offset, time: this.time };
    this.facts.accounts.push(opened);
    return opened;
  }

  private updateAccount(command: Of<'update_account'>): ModelOutcome {
    const account = find(this.facts, command.account);
    if (account === undefined) return this.answer('account_not_found');
    const min = command.min === undefined ? account.min : this.limit(command.min, 'min', account.ledger);
    const max = command.max === undefined ? account.max : this.limit(command.max, 'max', account.ledger);
    if (typeof min === 'string') return this.answer(min);
    if (typeof max === 'string') return this.answer(max);
    const setting = command.spendingLimits;
    const isFrozen = (side: string): boolean =>
      ['all', side].includes((side === command.keptSide && account.frozen) || '') ||
      ['all', side].includes(command.frozen ?? account.frozen ?? '');
    const frozen = isFrozen('debits')
      ? isFrozen('credits')
        ? 'all'
        : 'debits'
      : isFrozen('credits')
        ? 'credits'
        : 'none';
    const changesFreeze = frozen !== (account.frozen ?? 'none');
    const changesSpending = setting === 'chart' ? account.spendingLimits : setting && !hasOwnLimits(account, setting);
    const changesLimits = min !== account.min || max !== account.max || changesSpending;
    const areLimitsLocked = account.limitsLocked || entryOf(account.ledger, account.name)?.locked;
    if (command.guard?.obeysLocks && ((changesFreeze && account.freezeLocked) || (changesLimits && areLimitsLocked)))
      return this.answer('setting_locked');
    const hasLock = (one: ModelAccount | undefined) =>
      one && (one.freezeLocked || one.limitsLocked || entryOf(one.ledger, one.name)?.locked);
    const isGuarded = hasLock(account) || (account.grant && hasLock(find(this.facts, { name: account.grant.owner })));
    if (this.rulesVersion >= 9 && command.guard?.obeysLocks && command.closed && !account.closed && isGuarded)
      return this.answer('setting_locked');
    const entry = entryOf(account.ledger, account.name);
    const locks = command.limitsLocked ?? (setting === 'chart' && account.limitsLocked);
    const inherits = (setting ?? account.spendingLimits ?? 'chart') === 'chart' && entry?.spendingLimits?.length;
    if (locks && inherits && !entry.locked) return this.answer('setting_locked');
    const posted = account.credits - account.debits;
    const isBelow =
      min !== undefined && posted - account.debitsHeld < min && (account.min === undefined || min > account.min);
    const isAbove =
      max !== undefined && posted + account.creditsHeld > max && (account.max === undefined || max < account.max);
    if (isBelow || isAbove) return this.answer('limit_violated');
    if (command.guard?.keepsLimits && typeof setting === 'object' && dropsLimit(account, setting))
      return this.answer('spending_limit_dropped');
    const grant = account.ledger.hasRules9 ? account.grant : undefined;
    if (grant && min !== 0n && min !== account.min) return this.answer('grant_invalid');
    if (grant && account.closed && command.closed === false && hasNoRoom(this.facts, grant, this.time))
      return this.answer('too_many_grants');
    const { closed = account.closed, spendingLimits = account.spendingLimits } = command;
    Object.assign(account, {
      min,
      max,
      closed,
      frozen: command.frozen ? frozen : account.frozen,
      freezeLocked: command.freezeLocked ?? (changesFreeze && frozen === 'none' ? false : account.freezeLocked),
      limitsLocked: command.limitsLocked ?? account.limitsLocked,
      spendingLimits: spendingLimits === 'chart' ? undefined : spendingLimits,
    });
    return this.answer('ok');
  }

  private expire(): ModelOutcome {
    const due = this.facts.holds.filter((hold) => hold.status === 'pending' && hold.expiresAt <= this.time);
    const hold = due.sort((a, b) => a.expiresAt - b.expiresAt || a.number - b.number)[0];
    if (hold === undefined) return this.answer('pending_transfer_not_found');
    hold.status = 'expired';
    this.spendOnHold(hold, -hold.amount);
    hold.debit.debitsHeld -= hold.amount;
    hold.credit.creditsHeld -= hold.amount;
    hold.debit.version++;
    hold.credit.version++;
    return { ...this.answer('ok', hold.amount), effect: 'released', hold: hold.number };
  }

  private spendOnHold({ debit, payment, ownersPayment, amount }: ModelHold, change: bigint): void {
    spend(debit, payment, amount, change, this.time);
    if (ownersPayment) spend(ownersPayment.owner, ownersPayment.payment, amount, change, this.time);
  }

  private transfer(content: Content): ModelOutcome {
    const misshapen = validationError(this.facts, content);
    if (misshapen !== undefined) return this.answer(misshapen);
    const first = this.facts.transfers.get(content.id);
    if (first !== undefined) {
      const field = difference(this.facts, first, content);
      return field === undefined ? { ...first.outcome, replayed: true } : this.answer(`exists_with_different_${field}`);
    }
    if (this.rulesVersion >= 10 && (this.facts.groups.has(content.id) || this.facts.splits.has(content.id)))
      return this.answer('exists_with_different_kind');
    const decision = decide(this.facts, content, this.time);
    this.last = decision;
    const dependsOnBalances = ['ok', 'insufficient_funds', 'exceeds_max_balance'].includes(decision.result);
    const parties = [content.debit, content.credit].flatMap((ref) => (ref && 'name' in ref ? ref.name : []));
    if (dependsOnBalances && !areMet(this.facts, content.conditions, 'versions', parties))
      decision.result = 'condition_failed';
    if (decision.result === 'ok' && content.conditions.length > 0) {
      const undo = checkpointFacts(this.facts, [content]);
      this.perform(content, { ...decision });
      if (!areMet(this.facts, content.conditions, 'balances')) decision.result = 'condition_failed';
      undo();
    }
    if (decision.result === 'ok') return this.perform(content, decision);
    const outcome = this.answer(decision.result);
    if (BURNS.has(outcome.result)) this.remember(content, decision, outcome, 0n);
    return outcome;
  }

  private remember(content: Content, decision: Decision, outcome: ModelOutcome, moved: bigint): void {
    const { debit, credit, ledger } = decision;
    const hasNoAmount = outcome.result !== 'ok' && content.amount === undefined && content.kind !== 'reverse';
    const minor = hasNoAmount ? undefined : decision.minor;
    const target = this.facts.transfers.get(content.to);
    const inherited = outcome.result === 'ok' && target?.outcome.result === 'ok' ? target.labels : undefined;
    const labels = { ...inherited, ...Object.fromEntries(content.labels) };
    this.facts.transfers.set(content.id, {
      content,
      outcome,
      debit,
      credit,
      ledger,
      minor,
      moved,
      reversed: 0n,
      labels,
    });
  }

  /** The transfer must exist, and the labels must stay within their limits. */
  private label({ id, change }: Of<'label_transfer'>): ModelOutcome {
    const transfer = this.facts.transfers.get(keyOf(id))!;
    const pairs = Object.entries({ ...transfer.labels, ...change });
    transfer.labels = Object.fromEntries(pairs.filter((pair): pair is [string, string] => pair[1] !== null));
    return this.answer('ok');
  }

  private notePost(hold: ModelHold, { id, keepRest: keepsRest }: Content, amount: bigint): void {
    const [isLate, hasRules7] = [hold.status !== 'pending', this.rulesVersion >= 7];
    const staysOpen = !isLate && keepsRest && amount < hold.amount;
    if (isLate && hasRules7 && !keepsRest && !hold.hasFinalPost) hold.postedAloneBy = id;
    hold.hasFinalPost ||= !keepsRest || (!staysOpen && !hasRules7);
    hold.isSettled = isLate || hold.hasFinalPost;
    if (isLate) hold.capturedLate = (hold.capturedLate ?? 0n) + amount;
    else if (staysOpen && hasRules7) hold.captured = (hold.captured ?? 0n) + amount;
  }

  /** Changes or ends a hold, and returns the amount that is moved. */
  private changeHold({ id, kind, keepRest, timeoutMs }: Content, hold: ModelHold, outcome: ModelOutcome): bigint {
    const { amount } = outcome;
    const before = hold.amount;
    const rest = kind === 'adjust' ? amount : keepRest && amount < before ? before - amount : 0n;
    this.spendOnHold(hold, rest + (kind === 'post' ? amount : 0n) - before);
    hold.debit.debitsHeld += rest - before;
    hold.credit.creditsHeld += rest - before;
    if (rest > 0n) hold.amount = rest;
    else
      Object.assign(hold, {
        status: kind === 'post' ? 'posted' : 'voided',
        isUsedUp: kind === 'post' && keepRest && this.rulesVersion >= 7,
        endedAloneBy: this.rulesVersion >= 7 ? id : undefined,
      });
    if (timeoutMs !== 0) hold.expiresAt = this.time + timeoutMs * 1000;
    outcome.hold = hold.number;
    if (kind === 'post') outcome.effect = rest === 0n && amount !== before ? 'posted_part' : 'posted';
    else outcome.effect = rest >= before ? 'held' : 'released';
    if (kind === 'adjust') outcome.amount = rest > before ? rest - before : before - rest;
    return kind === 'post' ? amount : 0n;
  }

  private split(records: readonly SplitCommand[]): ModelOutcome[] {
    const base = this.offset;
    const outcomes = [...this.decideSplit(records)];
    for (this.offset = base + outcomes.length; outcomes.length < records.length; this.offset++)
      outcomes.push(this.answer('record_unused'));
    return outcomes;
  }

  private decideSplit(records: readonly SplitCommand[]): ModelOutcome[] {
    const { groups, splits } = this.facts;
    const request = records[0]!.request!;
    const { id, order, conditions } = request;
    // A repeat may find more posts to reverse or other grants, and may have other conditions.
    const sources = order.action === 'send' ? namedSources(order) : undefined;
    // Of a settlement, it repeats only what the caller has given.
    const settles = order.action === 'send' ? order.settles : undefined;
    const asked = {
      request: textOf({
        ...request,
        force: settles ? undefined : request.force,
        order: {
          ...order,
          sources,
          targets: [],
          covers: undefined,
          listedHolds: undefined,
          isRecharge: undefined,
          settles: settles?.transaction,
        },
        labels: {},
        conditions: [],
      }),
      labels: textOf(sortedLabels(request.labels).filter(([key]) => !settles?.inheritedKeys.includes(key))),
    };
    const known = splits.get(keyOf(id));
    if (known ? known.request !== asked.request : groups.has(keyOf(id)))
      return [this.answer('exists_with_different_transfers')];
    if (!known && this.isIdOfTransfer(id)) return [this.answer('exists_with_different_kind')];
    if (known && known.labels !== asked.labels) return [this.answer('exists_with_different_labels')];
    if (known && 'result' in known.result) return [{ ...known.result, replayed: true }];
    const stored = known?.result as AnyTransfer[] | undefined;
    if (order.action === 'send' && this.lacksGrant(order, timeOfUsage(this.facts, request, this.time), stored))
      return [{ ...this.answer('grants_changed'), replayed: true }];
    const transfers = stored ?? transfersOf(this.facts, request, records, this.time);
    // The refusal of a settlement is not remembered, and is marked like a retry.
    if (settles && typeof transfers === 'string') return [{ ...this.answer(transfers), replayed: true }];
    if (typeof transfers !== 'string' && transfers.length > 0) {
      const base = this.offset;
      const outcomes = this.group({ id, index: 0, size: transfers.length }, transfers, !settles);
      const refusal = outcomes.find(({ result }) => !['ok', 'linked_transfer_failed'].includes(result));
      if (settles && refusal) return [{ ...refusal, offset: base, replayed: true }];
      if (groups.has(keyOf(id))) splits.set(keyOf(id), { ...asked, result: transfers });
      if (!known && this.rulesVersion >= 7 && outcomes[0]!.result === 'ok')
        for (const leg of transfers) {
          const hold = leg.kind === 'refer' ? this.facts.holdOf.get(keyOf(leg.to)) : undefined;
          if (leg.kind === 'refer' && leg.action === 'void' && !leg.amount) hold!.isVoidedWithAll = true;
          if (leg.kind === 'refer' && hold?.endedAloneBy === keyOf(leg.id)) {
            delete hold.endedAloneBy;
            hold.isUsedUp = leg.keepRest === true;
          }
          if (hold?.postedAloneBy === keyOf(leg.id)) delete hold.postedAloneBy;
        }
      return outcomes;
    }
    let result = typeof transfers === 'string' ? transfers : 'ok';
    const isStale = ['ok', 'insufficient_funds'].includes(result) && !areMet(this.facts, conditions, 'versions');
    if (isStale || (result === 'ok' && !areMet(this.facts, conditions, 'balances'))) result = 'condition_failed';
    if (result === 'ok' || BURNS.has(result)) splits.set(keyOf(id), { ...asked, result: this.answer(result) });
    return [this.answer(result)];
  }

  private isIdOfTransfer(id: TransactionPosition['id']): boolean {
    return this.rulesVersion >= 10 && this.facts.transfers.has(keyOf(id));
  }

  /** A new send must list every grant that could pay, and a retry every grant that did. */
  private lacksGrant(send: Send, time: number, stored: readonly AnyTransfer[] | undefined): boolean {
    const needed = stored?.map(({ debit }) => find(this.facts, debit)) ?? grantsInSend(this.facts, send, time);
    return needed.some((payer) => payer?.grant && !send.sources.some(({ account }) => account === payer.name));
  }

  private perform(content: Content, decision: Decision): ModelOutcome {
    const ledger = decision.ledger as ModelLedger;
    const opened = (ref: Content['debit']): ModelAccount => {
      const { name } = ref as { name: string };
      const { min, max } = openingOf(ledger, name)!;
      return this.open({ name, ledger, min, max, userData: 0n, metadata: '', imported: 0 });
    };
    const debit = (decision.debit ??= opened(content.debit));
    const credit = (decision.credit ??= opened(content.credit));
    const { amount, hold, reversed } = decision;
    const outcome = this.answer('ok', amount);
    let moved = amount;
    const posted = content.kind === 'post' ? this.facts.holdOf.get(content.to) : undefined;
    if (posted) this.notePost(posted, content, amount);
    const payment = paymentOf(debit, content.id, content.transaction);
    if (hold?.status !== 'pending') spend(debit, payment, 0n, amount, this.time);
    const owner = content.forcesOwner === undefined ? undefined : decision.ownerOf(debit);
    const ownersPayment =
      owner && limitsOf(owner).length > 0
        ? { owner, payment: paymentOf(owner, content.id, content.transaction) }
        : undefined;
    if (ownersPayment) spend(ownersPayment.owner, ownersPayment.payment, 0n, amount, this.time);
    if (content.kind === 'pending') {
      const expiresAt = content.timeoutMs === 0 ? Infinity : this.time + content.timeoutMs * 1000;
      const number = FIRST_NUMBER + this.facts.holds.length + 1;
      const made: ModelHold = {
        number,
        transfer: content.id,
        payment,
        ownersPayment,
        amount,
        debit,
        credit,
        expiresAt,
        status: 'pending',
        isSettled: false,
      };
      this.facts.holds.push(made);
      this.facts.holdOf.set(content.id, made);
      outcome.hold = number;
      outcome.effect = 'held';
      debit.debitsHeld += amount;
      credit.creditsHeld += amount;
      moved = 0n;
    } else if (hold?.status === 'expired') {
      hold.status = 'posted';
      outcome.hold = hold.number;
    } else if (hold !== undefined) {
      moved = this.changeHold(content, hold, outcome);
    }
    debit.debits += moved;
    credit.credits += moved;
    debit.version++;
    credit.version++;
    if (reversed !== undefined) reversed.reversed += moved;
    this.remember(content, decision, outcome, moved);
    return outcome;
  }

  private group({ id }: TransactionPosition, members: readonly AnyTransfer[], mayBurn = true): ModelOutcome[] {
    const base = this.offset;
    const contents = members.map(contentOf);
    const text = textOf(contents.map((content) => ({ ...content, isLeg: undefined, isUnplanned: undefined })));
    const known = this.facts.groups.get(keyOf(id));
    const each = (outcome: (i: number) => ModelOutcome): ModelOutcome[] =>
      members.map((_, i) => {
        this.offset = base + i;
        return outcome(i);
      });
    if (known !== undefined) {
      if (known.content !== text) return each(() => this.answer('exists_with_different_transfers'));
      return known.outcomes.map((outcome) => ({ ...outcome, replayed: true }));
    }
    if (this.isIdOfTransfer(id) && !contents.some((content) => content.id === keyOf(id)))
      return each(() => this.answer('exists_with_different_kind'));
    const undo = checkpointFacts(this.facts, contents);
    const outcomes: ModelOutcome[] = [];
    for (const [i, content] of contents.entries()) {
      this.offset = base + i;
      const wasKnown = this.facts.transfers.has(content.id);
      const outcome = this.transfer(content);
      if (outcome.result === 'ok' && !wasKnown) {
        outcomes.push(outcome);
        continue;
      }
      const result = outcome.result === 'ok' ? 'exists' : outcome.result;
      undo();
      this.offset = base + i;
      const burns = mayBurn && !wasKnown && BURNS.has(result);
      if (burns) this.burn(content, result);
      const refused = each((j) => this.answer(j === i ? result : 'linked_transfer_failed'));
      if (burns) this.facts.groups.set(keyOf(id), { content: text, outcomes: refused });
      return refused;
    }
    this.facts.groups.set(keyOf(id), { content: text, outcomes });
    return outcomes;
  }

  /**
   * Stores the refusal of a transfer after its transaction was rolled back, so accounts that it opened no longer exist.
   */
  private burn(content: Content, result: string): void {
    const { last } = this;
    if (last === undefined) throw new Error('A member that is burned was decided.');
    const again = (account: ModelAccount | undefined): ModelAccount | undefined => find(this.facts, account);
    const ledger = last.ledger && this.facts.ledgers.get(last.ledger.code);
    const decision = { ...last, debit: again(last.debit), credit: again(last.credit), ledger };
    this.remember(content, decision, this.answer(result), 0n);
  }
}

function needsVersion4(command: Command): boolean {
  if (command.kind !== 'transfer' && command.kind !== 'refer')
    return ['split', 'label_transfer', 'set_chart', 'close_period', 'seal_period', 'set_time_zone'].includes(
      command.kind,
    );
  const { kind, keepRest, labels, conditions } = contentOf(command);
  return kind === 'adjust' || keepRest || labels.length + conditions.length > 0;
}
