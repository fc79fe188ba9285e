'use strict';

/** The test files that protect money and data. Every shard runs them. */
module.exports = [
  // Replay and upgrade
  'ledger/recordings/recordings',
  'ledger/recordings/short-histories',
  'ledger/recordings/decoded-legs',
  'group/switch-facts',
  'partitions/rules-4-replay',
  'partitions/retry-after-upgrade',
  'projection/released-migrations',
  'integration/upgrade/from-rules-4',

  // The rules against the model, rows on disk, and events
  'ledger/controls/random-controls',
  'ledger/money-flows/random-flows',
  'ledger/hold-rules',
  'ledger/identifiers',
  'ledger/snapshot',
  'ledger/state-histories',
  'ledger/finished-rows',
  'row-store/histories-with-runs',
  'row-store/id-archive',
  'workloads/completeness',
  'workloads/row-ages',
  'workloads/time-ages',
  'workloads/wrapping',
  'workloads/awkward-values',
  'workloads/id-homes',
  'workloads/timers',
  'workloads/feeds',
  'events/event-content',
  'events/random-requests',

  // Serial order
  'api/grpc/write-order',
  'partitions/against-model',
  'partitions/cross-transfer-simulation',
  'partitions/direct-routes',
  'partitions/every-kind',
  'partitions/expired-credits',
  'partitions/label-keys',
  'partitions/one-ledger',
  'partitions/rounds',
  'partitions/races/command',
  'partitions/races/serial-order',
  'partitions/races/setup-in-flight',
  'partitions/races/whole-transactions',

  // Tenants
  'api/account-permissions',
  'api/call-permissions',
  'client/refused-callers',
  'workloads/permissions',
  'security/permissions/forced-limits',
  'security/tenants/isolation',
  'security/tenants/sends',

  // Crashes and damage of storage
  'archive/concurrent-copy',
  'archive/archived-log',
  'archive/two-histories',
  'audit/checks',
  'offline/missing-log',
  'offline/usable-logs',
  'damage/repair-one-partition',
  'group/group-storage-crashes',
  'row-store/id-damage',
  'row-store/run-crashes',
  'log/in-memory-parts',
  'log/power-loss',
  'raft/snapshot/snapshot-crashes',
  'raft/stable/vote-power-loss',

  // Kills under load
  'integration/leader-killed',
  'integration/money-flows/killed-node',
  'integration/partitions-under-faults',
];
