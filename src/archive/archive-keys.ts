import { stat } from 'node:fs/promises';
import { Keyring, KeyringError } from '../discovery/keyring';
import { StartupError } from '../platform/startup-error';

/** The keys of an encrypted archive. Their file may change while the node runs. */
export class ArchiveKeys {
  /** Why the file could not be read again. The previous keys stay in use meanwhile. */
  problem: string | undefined;

  /** @param path the file from which the keys are reloaded, or undefined if they never change */
  constructor(
    private keyring: Keyring,
    private readonly path?: string,
  ) {}

  /** Rejects with StartupError. */
  static async fromFile(path: string): Promise<ArchiveKeys> {
    try {
      const keyring = await Keyring.fromFile(path, 'archive');
      // A pipe can be read only once.
      return new ArchiveKeys(keyring, (await stat(path)).isFile() ? path : undefined);
    } catch (error) {
      if (error instanceof KeyringError) throw new StartupError(`--archive-key-file: ${error.message}`, 2);
      throw error;
    }
  }

  /** Returns the keys that the file has now. Reading it costs little compared to a request to the archive. */
  async current(): Promise<Keyring> {
    if (this.path === undefined) return this.keyring;
    try {
      this.keyring = await Keyring.fromFile(this.path, 'archive');
      this.problem = undefined;
    } catch (error) {
      if (!(error instanceof KeyringError)) throw error;
      this.problem = `${error.message}. The node uses its previous keys; repair the file before you restart it.`;
    }
    return this.keyring;
  }
}
