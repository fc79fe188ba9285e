import { dirname, resolve } from 'node:path';
import { KEPT_NAME } from '../../offline/directory-swap';
import { ownerOf, prepareHandover } from '../../offline/file-ownership';
import { errorCode, reasonOf } from '../../platform/error-text';

/** The options of all offline commands that name a place where the command writes. */
export interface WrittenPlaces {
  readonly dataDir?: string | readonly string[];
  readonly partitionsFrom?: readonly string[];
  /** The directory of the certificates. */
  readonly dir?: string;
  /** A backup file. */
  readonly to?: string;
}

/** Makes a command that runs as root hand its files over, whether it succeeds, fails or is interrupted. */
export function handOverAtExit({ dataDir = [], partitionsFrom = [], dir, to }: WrittenPlaces): void {
  const directories = [dataDir, partitionsFrom, dir ?? []].flat().filter((path) => ownerOf(path).uid !== 0);
  if (directories[0] === undefined) return;
  const handovers = new Map(directories.map((path) => [path, prepareHandover(path)]));
  const owner = ownerOf(directories[0]);
  const keptByRecovery = `${resolve(directories[0])}.${KEPT_NAME}`;
  handovers.set(keptByRecovery, prepareHandover(keptByRecovery, owner));
  // A backup has all data and secrets, so it goes only to the user who has them already.
  if (to !== undefined && ownerOf(dirname(to)).uid === owner.uid) handovers.set(to, prepareHandover(to, owner));
  const handOver = (): void => {
    for (const [path, run] of handovers) {
      try {
        run();
      } catch (error) {
        // The command cannot have written to a read-only disk.
        if (errorCode(error) === 'EROFS') continue;
        const advice = "Give them to the node's user with chown -R";
        process.stderr.write(`ledger-node: files in ${path} still belong to root: ${reasonOf(error)}. ${advice}\n`);
        process.exitCode ||= 1;
      }
    }
  };
  process.once('exit', handOver);
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    process.once(signal, () => {
      handOver();
      process.kill(process.pid, signal);
    });
  }
}
