import { systemClock } from '../../src/platform/environment';
import { Admission } from '../../src/security/admission';
import { Authentication } from '../../src/security/authentication';
import { IssuedKeys } from '../../src/security/issued-keys';
import { ACTIONS } from '../../src/security/permissions/objects';
import { Policy } from '../../src/security/permissions/policy';
import { Permissions } from '../../src/security/permissions/permissions';
import { InMemoryCluster } from './in-memory-cluster';

/** `root` and `leaver` have all permissions, and `nobody` has none. */
export type Subject = 'root' | 'leaver' | 'nobody';

export interface GuardedCluster {
  readonly apiCluster: InMemoryCluster;
  /** Access keys. */
  readonly keys: Readonly<Record<Subject, string>>;
}

/**
 * Starts servers that require an access key. The keys are created in the same way as the first keys of a real cluster.
 */
export async function guardedCluster(moreLines: readonly string[] = []): Promise<GuardedCluster> {
  const policy: { rights?: Permissions } = {};
  const apiCluster = await InMemoryCluster.start(1, (shared) => {
    const keys = new IssuedKeys(() => shared.ledger);
    return new Admission({
      authentication: new Authentication({ tls: false, isRequired: () => policy.rights !== undefined, keys }),
      policy: { permissions: () => policy.rights, ensureCaughtUp: () => undefined },
      clock: systemClock,
      log: { warn: () => undefined },
    });
  });
  const client = await apiCluster.connect();
  const keys = {
    root: await client.createAccessKey('root'),
    leaver: await client.createAccessKey('leaver'),
    nobody: await client.createAccessKey('nobody'),
  };
  await client.close();
  const lines = ['root', 'leaver'].flatMap((name) => ACTIONS.map((action) => `p, ${name}, *, ${action}`));
  policy.rights = new Permissions(await Policy.read([...lines, ...moreLines].join('\n')));
  return { apiCluster, keys };
}
