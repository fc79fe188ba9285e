import { FaultInjector } from './fault-injector';
import type { SimNode } from './sim-node';
import { MILLISECOND } from './virtual-time';

const STEP_MS = 900;
const POLL_MICROS = 100;
const MAX_POLL_MICROS = 10 * MILLISECOND;

/** Thrown to abort a scene, because a step timed out or the faults have been healed. */
class SceneOver extends Error {
  override readonly name = 'SceneOver';
}

/**
 * A scripted sequence of faults that random injection would almost never produce. Each step waits until the cluster has
 * reacted to the previous one.
 *
 * A scene may wait only through `until`, `pause` and `resultOf`. All three abort it once the faults are healed, so that
 * its remaining steps cannot break a cluster that is supposed to recover.
 */
export abstract class Scene extends FaultInjector {
  private running = false;

  /** No other fault happens while a scene runs. */
  get isRunning(): boolean {
    return this.running;
  }

  /** Starts the scene, or does nothing if the cluster is not in a suitable state. */
  start(): void {
    if (this.running) return;
    const play = this.prepare();
    if (!play) return;
    this.running = true;
    void play()
      .catch((error: unknown) => {
        if (!(error instanceof SceneOver)) this.targets.fail(error);
      })
      .finally(() => {
        this.restore();
        // If the faults were healed, the links are already restored, and any that are cut now belong to a later phase.
        if (this.running) this.targets.network.mend();
        this.running = false;
      });
  }

  /** Aborts the scene at the step that it is waiting in. */
  end(): void {
    this.running = false;
  }

  /**
   * Assigns nodes to the scene's roles.
   * @returns the scene's script, or undefined if the cluster is not ready for it
   */
  protected abstract prepare(): (() => Promise<void>) | undefined;

  /** Undoes the scene's changes other than those to links. */
  protected restore(): void {
    // Most scenes change nothing else.
  }

  /** Returns the leader and its voters, provided that there is exactly one leader and all voters are up. */
  protected wholeCluster(): { readonly leader: SimNode; readonly voters: readonly SimNode[] } | undefined {
    const [leader, ...more] = this.leaders();
    if (!leader || more.length > 0) return undefined;
    const { voters: ids, votersOutgoing } = leader.running!.replica.status().configuration;
    const voters = this.up.filter(({ id, life, running }) => running && !life?.isPaused && ids.includes(id));
    if (!voters.includes(leader) || voters.length < ids.length || votersOutgoing.length > 0) return undefined;
    return { leader, voters };
  }

  protected leads({ running }: SimNode): boolean {
    return running?.replica.status().role === 'leader';
  }

  /** Partitions the network, so that each node can reach only the nodes in its own list. */
  protected split(groups: readonly (readonly SimNode[])[]): void {
    const { network } = this.targets;
    network.mend();
    for (const [at, group] of groups.entries()) {
      for (const one of group) {
        for (const other of groups.filter((_, there) => there !== at).flat()) network.cutLink(one.name, other.name);
      }
    }
  }

  /** Waits for `condition`, and aborts the scene if it does not become true in time. */
  protected async until(condition: () => boolean): Promise<void> {
    const deadline = this.targets.time.now + STEP_MS * MILLISECOND;
    this.expectRunning();
    for (let isFirst = true; !condition(); isFirst = false) {
      if (this.targets.time.now > deadline) throw new SceneOver();
      // Nothing changes before the next event, but the step that began the wait may still schedule some.
      const idleMicros = isFirst ? 0 : Math.min(this.targets.time.idleMicros, MAX_POLL_MICROS);
      await this.pause(Math.max(1, Math.ceil(idleMicros / POLL_MICROS)) * POLL_MICROS);
    }
  }

  protected async pause(micros: number): Promise<void> {
    await this.targets.time.sleep(micros);
    this.expectRunning();
  }

  protected async resultOf<T>(work: Promise<T>): Promise<T> {
    const result = await work;
    this.expectRunning();
    return result;
  }

  private expectRunning(): void {
    if (!this.running) throw new SceneOver();
  }
}
