/**
 * A policy that is loaded from files and reloaded while the node runs. If the new files are unusable, the old policy
 * stays in force.
 */
import { readFile } from 'node:fs/promises';
import { type EventLog } from '../../platform/environment';
import { StartupError } from '../../platform/startup-error';
import { Policy } from './policy';
import { Permissions } from './permissions';

export interface PolicyFileNames {
  readonly policy: string;
  /** The casbin model file. If omitted, the built-in model is used. */
  readonly model?: string | undefined;
}

interface PolicyTexts {
  readonly policy: string;
  readonly model: string | undefined;
}

const USAGE_EXIT_CODE = 2;

export class PolicyFiles {
  private loggedError = '';

  private constructor(
    private readonly names: PolicyFileNames,
    private readonly events: Pick<EventLog, 'info' | 'warn'>,
    private texts: PolicyTexts,
    private readonly current: Permissions,
  ) {}

  /** Loads the policy. Rejects with a StartupError if the files cannot be used. */
  static async open(names: PolicyFileNames, events: Pick<EventLog, 'info' | 'warn'>): Promise<PolicyFiles> {
    try {
      const texts = await read(names);
      return new PolicyFiles(names, events, texts, new Permissions(await Policy.read(texts.policy, texts.model)));
    } catch (error) {
      throw new StartupError(`--acl-policy-file ${names.policy}: ${(error as Error).message}`, USAGE_EXIT_CODE);
    }
  }

  permissions(): Permissions {
    return this.current;
  }

  /** Reads the files again and applies any changes. Never rejects. */
  async refresh(): Promise<void> {
    const { current, events, names } = this;
    let texts: PolicyTexts;
    try {
      texts = await read(names);
      if (texts.policy === this.texts.policy && texts.model === this.texts.model) {
        this.loggedError = '';
        return;
      }
      current.change(await Policy.read(texts.policy, texts.model));
    } catch (error) {
      const { message } = error as Error;
      if (message === this.loggedError) return;
      this.loggedError = message;
      events.warn(
        { file: names.policy },
        `could not load the changed policy, so the old one stays in force: ${message}`,
      );
      return;
    }
    this.texts = texts;
    this.loggedError = '';
    events.info({ file: names.policy }, 'loaded the changed policy');
  }
}

async function read({ model, policy }: PolicyFileNames): Promise<PolicyTexts> {
  return {
    policy: await readFile(policy, 'utf8'),
    model: model === undefined ? undefined : await readFile(model, 'utf8'),
  };
}
