{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "ledger.name" . }}
  labels: {{- include "ledger.labels" . | nindent 4 }}
spec:
  selector:
    matchLabels:
      {{- include "ledger.selector" . | nindent 6 }}
      ledger-node/service: clients
  endpoints:
    - port: http
      path: /metrics
      interval: {{ .Values.serviceMonitor.interval }}
      {{- $endpoint := deepCopy (.Values.serviceMonitor.endpoint | default dict) }}
      {{- if include "ledger.tlsMode" . }}
      {{- $endpoint = merge $endpoint (include "ledger.scrapeTls" . | fromYaml) }}
      {{- end }}
      {{- with $endpoint }}
      {{- toYaml . | nindent 6 }}
      {{- end }}
{{- end }}
