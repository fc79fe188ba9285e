import { type ClaimIdCommand } from '../commands/commands';
import { ResultCode } from '../commands/result-codes';
import { EXCLUSIVE_IDS_VERSION } from '../commands/versions';
import { InFlightReader } from '../in-flight-reader';
import { type Claim, findClaim, storeClaim, USED_GENERATION } from '../tables/claim-rows';
import { claimOfOtherKind, isUsedByOtherKind } from '../tables/id-kinds';
import { type Tables } from '../tables/tables';
import { type ApplyContext } from '../rules/apply-context';
import { type TransferRules } from '../rules/transfer-rules';
import { idFieldsOf } from '../codecs/transfer-fields';

/**
 * Moves the right to use an id from this partition to another one, unless the id is in use here
 * (src/partitions/id-claims.ts describes the protocol). The outcome is one of:
 *
 * - OK: the debit handle is the partition that received the id, and the credit handle is the generation of that move.
 * - EXISTS: this partition has used the id, or the other kind of request may have it.
 * - TRANSFER_UNDER_WAY: a transfer with this id is in flight here, and may or may not use it up.
 * - ID_EXPIRED or ID_MUST_CARRY_TIME: no partition accepts the id.
 */
export class ClaimRules {
  private readonly reader: InFlightReader;

  constructor(
    private readonly tables: Tables,
    private readonly rules: TransferRules,
  ) {
    this.reader = new InFlightReader(tables);
  }

  apply(command: ClaimIdCommand, context: ApplyContext): void {
    const claim = this.decide(command, context.time);
    if (typeof claim === 'number') context.writeResult(claim);
    else context.write(ResultCode.OK, 0, claim.owner, claim.generation, undefined);
  }

  private decide(command: ClaimIdCommand, time: number): Claim | ResultCode {
    const { reader, tables } = this;
    const { isTransaction, from, to } = command;
    const { source, id } = idFieldsOf(command.id);
    // Check the id's age first. Nodes forget old rows at different times, so the result must not depend on whether an
    // old row still exists.
    const ageResult = this.rules.checkAge(source, id, time);
    if (ageResult !== ResultCode.OK) return ageResult;
    const existingClaim = findClaim(tables.transfers, id, isTransaction);
    // The owner may not have applied its part of the coordinator's round yet, so it must not be given the id.
    if (existingClaim?.generation === USED_GENERATION) return ResultCode.EXISTS;
    if (this.mayServeOtherKind(command)) return ResultCode.EXISTS;
    if (existingClaim?.isElsewhere === true && existingClaim.generation > command.generation) return existingClaim;
    // This partition owns the id. The partition may have given the id away earlier, and may now be getting the id back.
    const generation = Math.max(command.generation, existingClaim?.generation ?? 0);
    if (to === from) {
      const claim = { generation, owner: to, isElsewhere: false };
      if (existingClaim?.isElsewhere === true) storeClaim(tables.transfers, id, isTransaction, claim, time);
      return claim;
    }
    if (reader.isUsed(command.id, isTransaction)) return ResultCode.EXISTS;
    if (reader.isInFlight(command.id, isTransaction)) return ResultCode.TRANSFER_UNDER_WAY;
    const claim = { generation: generation + 1, owner: to, isElsewhere: true };
    storeClaim(tables.transfers, id, isTransaction, claim, time);
    return claim;
  }

  /**
   * Whether a request of the other kind may have the id, unseen by the partition that wants it. Every claim begins at the
   * id's home, so the two kinds cannot be claimed by different partitions.
   */
  private mayServeOtherKind({ id: claimed, isTransaction, to }: ClaimIdCommand): boolean {
    const { tables } = this;
    if (tables.rulesVersion < EXCLUSIVE_IDS_VERSION) return false;
    const { source, id } = idFieldsOf(claimed);
    const claim = claimOfOtherKind(tables, id, isTransaction);
    return (
      // Even the owner does not see a use by the coordinator before its delivery arrives.
      (claim !== undefined && (claim.owner !== to || claim.generation === USED_GENERATION)) ||
      isUsedByOtherKind(tables, source, id, isTransaction) ||
      this.reader.isInFlight(claimed, !isTransaction)
    );
  }
}
