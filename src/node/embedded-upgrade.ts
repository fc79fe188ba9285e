/**
 * Decides when a node converts its embedded Postgres to the current version. Release 0.8.0 refuses the new folder, so
 * that must wait until the active rules have closed the way back. The node then leaves a marker, and converts at its
 * next start: all nodes activate the rules at the same moment, and would otherwise all pause their history together.
 */
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { reserveBytesFor } from '../platform/disk-space';
import type { EventLog } from '../platform/environment';
import { OLD_POSTGRES_VERSION, POSTGRES_VERSION } from '../projection/embedded/embedded-backend';
import { BEFORE_CONVERSION_FOLDER, CONVERSION_MARKER, EmbeddedFolder } from '../projection/embedded/embedded-folder';
import type { ProjectionConfig } from '../projection/protocol';
import type { NodeConfig } from './config/node-config';

/** The first rules that no release with only the older Postgres knows. */
const CONVERSION_RULES_VERSION = 10;

export class EmbeddedUpgrade {
  readonly settings: Pick<ProjectionConfig, 'newVersion' | 'conversion'>;
  /** Why the conversion has failed since this node started, if it has. */
  problem: string | undefined;
  private hasSeenNewRules = false;

  constructor(
    private readonly dir: string,
    { maxRulesVersion = Infinity, segmentBytes }: Pick<NodeConfig, 'maxRulesVersion' | 'segmentBytes'>,
    private readonly events: EventLog,
  ) {
    if (maxRulesVersion < CONVERSION_RULES_VERSION) this.settings = { newVersion: OLD_POSTGRES_VERSION };
    // The log refuses writes below its own reserve, and goes on growing during the conversion.
    else this.settings = this.isDue() ? { conversion: { reserveBytes: 2 * reserveBytesFor(segmentBytes) } } : {};
  }

  noteRules(activeVersion: number): void {
    if (activeVersion < CONVERSION_RULES_VERSION || this.hasSeenNewRules) return;
    this.hasSeenNewRules = true;
    try {
      if (this.isDue() || EmbeddedFolder.versionOf(this.dir) !== OLD_POSTGRES_VERSION) return;
      writeFileSync(join(this.dir, CONVERSION_MARKER), '');
      this.events.info({ postgres: POSTGRES_VERSION }, 'the embedded Postgres will be converted at the next start');
    } catch (err) {
      this.events.warn({ err }, 'the conversion of the embedded Postgres could not be planned');
    }
  }

  onConverted(problem: string | undefined): void {
    this.problem = problem;
    if (problem === undefined) {
      const old = join(this.dir, BEFORE_CONVERSION_FOLDER);
      this.events.info({ old }, 'the embedded Postgres was converted; you can delete the old one');
    } else {
      this.events.warn({ why: problem }, 'the embedded Postgres was not converted; the next start tries again');
    }
  }

  private isDue(): boolean {
    const { dir } = this;
    return existsSync(join(dir, CONVERSION_MARKER)) && EmbeddedFolder.versionOf(dir) === OLD_POSTGRES_VERSION;
  }
}
