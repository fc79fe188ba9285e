'use strict';

/**
 * The test files that `./scripts/test --all` runs only with `--nightly`, because each takes from 15 seconds to several
 * minutes of processor time. Add a file only if a shorter test of the same feature stays in CI.
 */
module.exports = [
  // These search through seeds, random histories or every point at which a crash can happen.
  'damage/damage',
  'ids/run-crashes',
  'integration/apis-against-model',
  'integration/soak',
  'ledger/long-history/long-history',
  'offline/directory-crashes',
  'offline/new-directory-power-loss',
  'offline/repartition-races',
  'partitions/cross-transfer-simulation',
  'security/tenants/tenants',
  'simulator/mutations/names',
  'simulator/mutations/prove',
  'simulator/simulation',

  // These kill, pause and replace real processes many times.
  'archive/drill',
  'integration/failures/archive',
  'integration/failures/members',
  'integration/failures/nodes',
  'integration/groups-killed',
  'integration/leader-stopped',
  'integration/lost-partition',
  'integration/outcome-unknown',
  'integration/partition-moves',
  'integration/partitions-under-faults',
  'integration/projection-outage',
  'integration/recover',
  'integration/stream-consumers',
  'projection/process-kill',

  // These fill a resource or run a benchmark's load.
  'bench/comparison',
  'integration/full-disk',
  'integration/full-heap',
  'integration/oversized-input',

  // These install packages or generate clients, or repeat a scenario of CI in another set-up.
  'clients/generated/marketplace',
  'console/quickstart',
  'embedded/installed-package',
  'integration/money-flows/one-partition',
];
