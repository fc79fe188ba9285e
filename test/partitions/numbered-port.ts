import { type Consistency } from '../../src/group/node-port';
import { encodeToken } from '../../src/placement/consistency-token';
import { SingleNodePort } from '../support/single-node-port';

/** An in-memory partition with real tokens, which a read after a write needs. It never lags. */
export class NumberedPort extends SingleNodePort {
  constructor(private readonly number: number) {
    super();
  }

  override tokenFor(index: number): string {
    return encodeToken(this.info.clusterId, { group: this.number, index });
  }

  override async barrier(consistency: Consistency): Promise<void> {
    await this.beforeRead(consistency);
  }
}
