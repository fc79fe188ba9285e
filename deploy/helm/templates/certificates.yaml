{{- $mode := include "ledger.tlsMode" . }}
{{- $name := include "ledger.name" . }}
{{- if eq $mode "certificates" }}
{{- range $i := until (int .Values.replicas) }}
{{- range $use := list "server" "peer" }}
{{- $node := printf "%s-%d" $name $i }}
{{- $request := include "ledger.certificateRequest" (dict "root" $ "node" $node "use" $use) | fromYaml }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $node }}-{{ $use }}
  labels: {{- include "ledger.labels" $ | nindent 4 }}
spec:
  secretName: {{ $node }}-{{ $use }}
  commonName: {{ $node }}
  dnsNames: {{ toJson $request.hosts }}
  usages: {{ toJson $request.usages }}
  privateKey: { rotationPolicy: Always }
  issuerRef: {{ toJson $request.issuer }}
{{- end }}
{{- end }}
{{- end }}
{{- if and (has $mode (list "certificates" "csi")) .Values.serviceMonitor.enabled (not .Values.serviceMonitor.clientSecret) }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}-metrics
  labels: {{- include "ledger.labels" . | nindent 4 }}
spec:
  secretName: {{ include "ledger.metricsSecret" . }}
  commonName: prometheus
  usages: [digital signature, key encipherment, client auth]
  privateKey: { rotationPolicy: Always }
  issuerRef: {{ toJson .Values.tls.certManager.serverIssuer }}
{{- end }}
