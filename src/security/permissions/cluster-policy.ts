/** The policy in the cluster's replicated state, as this node has applied it. */
import { type EventLog } from '../../platform/environment';
import { RefusedError } from '../refused';
import { Policy, PolicyError } from './policy';
import { Permissions } from './permissions';

export class ClusterPolicy {
  private text = '';
  private currentPermissions: Permissions | undefined;
  private invalidPolicyError: RefusedError | undefined;

  /** @param appliedPolicyText returns the text of the policy, or an empty string if there is none */
  constructor(
    private readonly appliedPolicyText: () => string,
    private readonly events: Pick<EventLog, 'info' | 'warn'>,
  ) {}

  /**
   * Returns the current permissions. The state is checked on every call, so that a new policy takes effect as soon as
   * it is applied.
   */
  permissions(): Permissions | undefined {
    const text = this.appliedPolicyText();
    if (text !== this.text) this.load(text);
    // Store the string even if its content is unchanged. After a snapshot is loaded, the text is a new string with the
    // same content, and comparing that with the old string would scan the whole text on every call.
    this.text = text;
    if (this.invalidPolicyError) throw this.invalidPolicyError;
    return this.currentPermissions;
  }

  /** Version 0.3 did not check what follows a lone carriage return, and a mistake there must not lock everybody out. */
  private parse(text: string): Policy {
    try {
      return Policy.parse(text);
    } catch (error) {
      if (!(error instanceof PolicyError) || !/\r(?!\n)/.test(text)) throw error;
      this.events.warn({}, `${error.message} Lines after a carriage return are ignored until the policy is set again.`);
      const checkedLines = text.split('\n').map((line) => line.trimStart().split('\r', 1)[0]);
      return Policy.parse(checkedLines.join('\n'));
    }
  }

  /**
   * Parses a new policy. The policy was validated when it was set, but parsing can still fail, because another version
   * of the program may have done the validation.
   */
  private load(text: string): void {
    try {
      this.currentPermissions = text === '' ? undefined : new Permissions(this.parse(text));
      this.invalidPolicyError = undefined;
      this.events.info({}, text === '' ? 'the cluster has no policy any more' : 'loaded the new policy of the cluster');
    } catch (error) {
      if (!(error instanceof PolicyError)) throw error;
      const advice = 'Start a node with --rescue-key-file, and set a new one.';
      this.events.warn({}, `The policy of the cluster cannot be used: ${error.message} ${advice}`);
      // The error's message quotes a line of the policy, and callers may not read the policy, so that message is only
      // logged.
      const message = `The policy of the cluster cannot be used; the log of this node says why. ${advice}`;
      this.invalidPolicyError = new RefusedError('POLICY_INVALID', message, { code: 'UNAVAILABLE', cause: error });
    }
  }
}
