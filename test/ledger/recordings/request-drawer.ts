import { type Command } from '../../../src/ledger/commands/commands';
import { accessOf } from '../../../src/ledger/commands/definitions';
import { normaliseId, type TransferId } from '../../../src/ledger/commands/identifiers';
import { versionOf } from '../../../src/ledger/commands/definitions';
import { ResultCode } from '../../../src/ledger/commands/result-codes';
import { type LedgerState } from '../../../src/ledger/state';
import { timeZoneOf } from '../../../src/text/time-zones';
import { type SeededRandom } from '../../support/seeded-random';
import { ACCOUNTS, ControlDrawer } from '../controls/control-drawer';
import { createLedger, EXPIRE, linked, openAccount, update } from '../ledger-under-test';
import { recordsOf } from '../money-flows/flow-drawer';
import { CONTROLS_VERSION, MONEY_FLOWS_VERSION } from '../../../src/ledger/commands/versions';

/** This is shortly before a change of daylight saving time, the end of a week and the end of a month. */
export const START_TIME = Date.parse('2024-03-29T20:00:01Z') * 1000;
const HOUR = 3_600_000_000;
const labelsOf = (prefix: string) => Object.fromEntries(Array.from({ length: 32 }, (_, i) => [prefix + i, '']));

/** Each of these breaks a rule, or makes a retry differ from its original. */
export const FLAWS: readonly object[] = [
  ...['nobody', 'yen', 'closed', 'shop'].flatMap((name) => [{ debit: { name } }, { credit: { name } }]),
  ...['0', '0.001', '900', '9'.repeat(36), '9'.repeat(38)].map((text) => ({ amount: { text } })),
  ...[START_TIME - HOUR, 2 ** 52].flatMap((time) => [{ effectiveTime: time }, { importedTime: time }]),
  { debit: { name: 'bank' }, credit: { name: 'card:a' }, amount: { text: '9'.repeat(36) } },
  { ledger: 'JPY' },
  { ledger: 'XXX' },
  { code: 7 },
  { userData: 9n },
  { metadata: Buffer.from('m') },
  { flags: 1, timeoutMs: 5 },
  { flags: 8 },
  { to: normaliseId('flow-3') },
  { to: normaliseId('nothing') },
  { labels: labelsOf('a') },
];

/** Draws requests that a rules version knows. Many break one or two rules, or retry an earlier request with changes. */
export class RequestDrawer {
  private readonly controls: ControlDrawer;
  private readonly sent: Command[][] = [];

  constructor(
    private readonly random: SeededRandom,
    private readonly state: LedgerState,
  ) {
    const zones = ['Europe/Berlin', 'UTC'].map((name) => timeZoneOf(name, START_TIME / 1000)!);
    this.controls = new ControlDrawer(random, zones);
  }

  setup(): Command[] {
    const others = [createLedger('JPY', { scale: 0 }), openAccount('yen', { ledger: 'JPY' }), openAccount('closed')];
    return this.supported([...this.controls.setup(), ...others, update('closed', { closed: true })]);
  }

  next(time: number): Command[] {
    const { random, sent } = this;
    const isRetry = sent.length > 0 && random.chance(0.25);
    let commands = isRetry ? this.pick(sent) : this.fresh(time);
    for (let flaws = this.pick(isRetry ? [0, 1, 1, 2] : [0, 0, 0, 0, 1, 2]); flaws > 0; flaws--) {
      const at = random.below(commands.length);
      commands = commands.map((command, i) => (i === at ? this.flawed(command) : command));
    }
    commands = this.supported(commands);
    if (commands.length === 0) return this.next(time);
    if (!isRetry) sent.push(commands);
    return commands;
  }

  private fresh(time: number): Command[] {
    const { controls, state } = this;
    const source = state.rulesVersion >= CONTROLS_VERSION ? controls : undefined;
    const recent = this.sent.slice(-25).map(accessOf);
    const stored = recent.flatMap(({ ids }) => ids).filter((id) => state.reader.transferById(id));
    const holds = stored.filter((id) => state.reader.transferById(id)!.hold);
    const target = this.pick(this.pick([stored, holds.slice(-3)])) ?? normaliseId('nothing')!;
    const dice = this.random.next();
    if (dice < 0.25) return [controls.transfer()];
    if (dice < 0.52) return [controls.change(target)];
    if (dice < 0.58) return controls.transaction(target);
    if (dice < 0.6) return linked(`reuse-${time}`, { ...controls.transfer(), id: target } as Command);
    if (dice < 0.72) return source?.send() ?? recordsOf(controls.flows.send());
    if (dice < 0.82) return this.followUp(recent.flatMap(({ transaction }) => transaction ?? []));
    if (dice < 0.88) return [controls.update()];
    const [offset, before] = [state.reader.transferById(target)?.offset ?? 0, START_TIME + this.pick([0, 1, -1])];
    const change = this.pick([{ order: null, ...controls.flows.labels() }, labelsOf('b')]);
    return [
      this.pick<Command>([
        EXPIRE,
        EXPIRE,
        { ...controls.chart(), strict: this.random.chance(0.5) } as Command,
        openAccount(this.pick([...ACCOUNTS, `new-${time}`])),
        { kind: 'label_transfer', id: target, offset, change },
        { kind: 'close_period', ledger: 'USD', before: this.pick([before, time + HOUR]), salt: Buffer.alloc(32) },
        { kind: 'seal_period', ledger: 'USD', before, root: Buffer.alloc(32), accounts: 1, totals: Array(6).fill(0n) },
      ]),
    ];
  }

  private followUp(transactions: readonly TransferId[]): Command[] {
    const membersOf = (id: TransferId) => this.state.reader.transactionById(id)?.members ?? [];
    const id = this.pick(transactions.filter((one) => membersOf(one)[0]?.transfer.result === ResultCode.OK));
    if (!id) return [];
    const transfers = membersOf(id).map(({ transfer }) => transfer);
    const legs = transfers.map((one) => ({
      id: normaliseId(one.id)!,
      debit: one.debitAccount,
      credit: one.creditAccount,
    }));
    const isHeld = transfers.some(({ hold }) => hold);
    return this.controls.followUp(isHeld !== this.random.chance(0.1), id, legs);
  }

  private flawed(command: Command): Command {
    const flaw: any = this.pick(FLAWS);
    if (command.kind === 'transfer' || command.kind === 'refer') return { ...command, ...flaw };
    if (command.kind !== 'split' || !command.request) return command;
    const { request } = command;
    return { ...command, request: { ...request, ...flaw, amount: flaw.amount?.text ?? request.amount } };
  }

  /** Removes the fields and requests of later versions, which no node would have written to this log. */
  supported(commands: Command[]): Command[] {
    const { rulesVersion } = this.state;
    if (rulesVersion >= CONTROLS_VERSION) return commands;
    const hasFlows = rulesVersion >= MONEY_FLOWS_VERSION;
    const strip = ({ force: _f, returnBalances: _r, frozen: _z, spendingLimits: _s, ...rest }: any): any => ({
      ...rest,
      labels: hasFlows ? rest.labels : undefined,
      conditions: hasFlows ? rest.conditions?.map((one: object) => ({ ...one, test: 'posted_gte' })) : undefined,
      request: rest.request && strip(rest.request),
      entries: rest.entries?.map(strip),
    });
    const isKnown = (command: Command): boolean =>
      hasFlows || !(versionOf(command) >= MONEY_FLOWS_VERSION || /split|chart|period|label/.test(command.kind));
    return commands.map(strip).filter(isKnown);
  }

  private pick<T>(choices: readonly T[]): T {
    return this.controls.flows.pick(choices);
  }
}
