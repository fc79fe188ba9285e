# Writes need a majority, so only one node may be evicted at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "ledger.name" . }}
  labels: {{- include "ledger.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "ledger.selector" . | nindent 6 }}
