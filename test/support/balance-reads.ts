/** The totals of one account, in minor units. */
export interface Totals {
  readonly debitsPosted: bigint;
  readonly creditsPosted: bigint;
  readonly debitsPending: bigint;
  readonly creditsPending: bigint;
}

type Posted = Pick<Totals, 'debitsPosted' | 'creditsPosted'>;

/**
 * Checks concurrent linearizable reads of accounts that exchange money only with each other. Posted totals never
 * decrease, so a read must show at least what was acknowledged or read before it began. A read of all accounts must
 * also show every transfer on both of its accounts or on neither.
 */
export class BalanceReads {
  private readonly acknowledged = new Map<string, Posted>();
  private readonly seen = new Map<string, Posted>();

  constructor(private readonly accounts: readonly string[]) {}

  /** Call this once for each transfer, when its caller learns that it has succeeded. */
  acknowledge(payer: string, payee: string, moved: bigint): void {
    const [paying, paid] = [payer, payee].map((name) => this.acknowledged.get(name) ?? NOTHING) as [Posted, Posted];
    this.acknowledged.set(payer, { ...paying, debitsPosted: paying.debitsPosted + moved });
    this.acknowledged.set(payee, { ...paid, creditsPosted: paid.creditsPosted + moved });
  }

  /**
   * Call this before a read is sent. The function that it returns takes the answer, and describes what is wrong with
   * it.
   */
  begin(): (answer: ReadonlyMap<string, Totals>) => string | undefined {
    const floors = { 'was acknowledged': new Map(this.acknowledged), 'an earlier read showed': new Map(this.seen) };
    return (answer) => {
      for (const [name, totals] of answer) {
        for (const [source, floor] of Object.entries(floors)) {
          const least = floor.get(name) ?? NOTHING;
          if (totals.debitsPosted >= least.debitsPosted && totals.creditsPosted >= least.creditsPosted) continue;
          return `${name} has ${shown(totals)}, but ${source}: ${shown(least)}`;
        }
        const { debitsPosted, creditsPosted } = this.seen.get(name) ?? NOTHING;
        this.seen.set(name, {
          debitsPosted: max(debitsPosted, totals.debitsPosted),
          creditsPosted: max(creditsPosted, totals.creditsPosted),
        });
      }
      return answer.size === this.accounts.length ? imbalanceOf([...answer.values()]) : undefined;
    };
  }
}

const NOTHING: Posted = { debitsPosted: 0n, creditsPosted: 0n };

function imbalanceOf(all: readonly Totals[]): string | undefined {
  const posted = all.reduce((sum, one) => sum + one.creditsPosted - one.debitsPosted, 0n);
  const pending = all.reduce((sum, one) => sum + one.creditsPending - one.debitsPending, 0n);
  return posted === 0n && pending === 0n ? undefined : `all accounts sum to ${posted} posted and ${pending} pending`;
}

function shown({ debitsPosted, creditsPosted }: Posted): string {
  return `paid ${debitsPosted} and received ${creditsPosted}`;
}

function max(one: bigint, other: bigint): bigint {
  return one > other ? one : other;
}
