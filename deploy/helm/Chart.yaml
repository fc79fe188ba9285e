apiVersion: v2
name: ledger-node
description: Three nodes of ledger-node, a replicated ledger
type: application
version: 0.8.0
appVersion: 0.8.0
kubeVersion: '>=1.25.0-0'
annotations:
  # The newest rules version that appVersion supports.
  ledger-node/rules-version: '10'
