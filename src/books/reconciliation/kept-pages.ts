/** Searches the history of an account only as far back as the database has it. */
import { horizonOf } from '../../service/history/retired-pages';
import { type PageFilter, type ScannedPage } from '../jobs/history-pages';

export type Pages = (filter: PageFilter) => AsyncGenerator<ScannedPage>;

export class KeptPages {
  /** The time before which a search has missed retired transfers, if one has. */
  horizon: number | undefined;

  constructor(private readonly all: Pages) {}

  async *pages(filter: PageFilter): AsyncGenerator<ScannedPage> {
    let hasBegun = false;
    try {
      for await (const page of this.all(filter)) {
        hasBegun = true;
        yield page;
      }
    } catch (error) {
      const horizon = horizonOf(error);
      // Only a list of the newest transfers without a start has all kept ones before it fails.
      const endsAtHorizon = filter.newestFirst === true && filter.fromTime === undefined;
      if (horizon === 0 || (hasBegun && !endsAtHorizon)) throw error;
      this.horizon = horizon;
      if (!hasBegun && (filter.toTime ?? Infinity) > horizon)
        yield* this.all({ ...filter, fromTime: Math.max(horizon, filter.fromTime ?? 0) });
    }
  }
}
