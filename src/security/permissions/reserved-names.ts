/**
 * Decides whether a payment may open an account for a caller without the `open` permission. Account names are unique
 * across ledgers, so without this check a payment could take a name that the policy gives to another tenant
 * (docs/permissions.md).
 */

/** A policy line about accounts: `KIND/LEDGER/NAME`, where the name may end in `*`. */
interface NameLine {
  readonly kind: string;
  readonly ledger: string;
  /** The name without its `*`. */
  readonly start: string;
  readonly isPrefix: boolean;
  readonly action: string;
}

const ACCOUNT_OBJECT_PATTERN = /^(account|debit|credit)\/([^*/]+)\/([^*]+)(\*?)$/;

export class ReservedNames {
  /**
   * The lines that let a subject open, read or debit accounts, keyed by the account name or name prefix in the line.
   */
  private readonly ownedNameLines = new Map<string, NameLine[]>();

  /** @param lines policy lines, each with subject, object and action */
  constructor(lines: readonly (readonly string[])[]) {
    const seenKeys = new Set<string>();
    for (const fields of lines) {
      const line = parseNameLine(fields);
      const key = fields.slice(1).join(' ');
      if (!line || line.kind === 'credit' || seenKeys.has(key)) continue;
      seenKeys.add(key);
      this.ownedNameLines.set(line.start, [...(this.ownedNameLines.get(line.start) ?? []), line]);
    }
  }

  /**
   * Whether the caller may open an account with this name by paying into it.
   * @param callerLines the caller's lines with the action `transfer`
   * @param mayDebit whether the caller may debit the new account
   */
  mayOpen(ledger: string, name: string, callerLines: readonly (readonly string[])[], mayDebit: boolean): boolean {
    // The name is reserved for another tenant only if that tenant's line matches the name more specifically than the
    // caller's own lines do.
    const lengths = callerLines
      .map(parseNameLine)
      .map((line) => (line?.ledger === ledger && matches(line, name) ? line.start.length : 0));
    const claims: NameLine[] = [];
    for (let length = Math.max(0, ...lengths) + 1; length <= name.length; length++) {
      claims.push(...(this.ownedNameLines.get(name.slice(0, length)) ?? []).filter((line) => matches(line, name)));
    }
    if (claims.length === 0) return true;
    // The name's owner could never use the name if the account were opened in a ledger where that owner has no
    // permissions.
    if (!claims.some((line) => line.ledger === ledger)) return false;
    return mayDebit || !claims.some((line) => line.action === 'open');
  }
}

function parseNameLine([, object = '', action = '']: readonly string[]): NameLine | undefined {
  const [, kind, ledger = '', start = '', star] = ACCOUNT_OBJECT_PATTERN.exec(object) ?? [];
  return kind === undefined ? undefined : { kind, ledger, start, isPrefix: star === '*', action };
}

function matches({ start, isPrefix }: NameLine, name: string): boolean {
  return isPrefix ? name.startsWith(start) : name === start;
}
