{{/* Pods are called NAME-0, NAME-1 and so on, and these are also the names of the nodes. */}}
{{- define "ledger.name" -}}
{{- if contains .Chart.Name .Release.Name }}{{ .Release.Name | trunc 50 | trimSuffix "-" }}
{{- else }}{{ printf "%s-%s" .Release.Name .Chart.Name | trunc 50 | trimSuffix "-" }}
{{- end }}
{{- end }}

{{- define "ledger.selector" -}}
app.kubernetes.io/name: {{ .Chart.Name }}
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "ledger.labels" -}}
{{ include "ledger.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version }}
{{- end }}

{{/* The suffix that turns a pod's name into its host name. */}}
{{- define "ledger.peerDomain" -}}
{{ include "ledger.name" . }}-peers.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "ledger.bootstrapAddresses" -}}
{{- $addresses := list }}
{{- range $i := until (int .Values.bootstrapExpect) }}
{{- $addresses = append $addresses (printf "%s-%d.%s:8301" (include "ledger.name" $) $i (include "ledger.peerDomain" $)) }}
{{- end }}
{{- join "," $addresses }}
{{- end }}

{{/* The host names of the Service for clients, separated by commas. */}}
{{- define "ledger.serviceHosts" -}}
{{- $name := include "ledger.name" . }}
{{- $host := printf "%s.%s" $name .Release.Namespace }}
{{- list $name $host (printf "%s.svc" $host) (printf "%s.svc.%s" $host .Values.clusterDomain) | join "," }}
{{- end }}

{{- define "ledger.image" -}}
image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end }}

{{/*
The flags for `settings`. Helm reads every number of a values file as a float, which it would print as 2e+06, and reads an
unquoted `off` as false. `--reuse-values` keeps `accept-access-changes` from an upgrade to 0.8.0, but nodes refuse that flag.
*/}}
{{- define "ledger.settings" -}}
{{- $switches := list "bootstrap" "non-voter" "insecure" "dev" "demo" "placement-keys" "oidc-check-certificate-binding" "oidc-proxy-checks-binding" }}
{{- range $flag, $value := omit (.Values.settings | default dict) "accept-access-changes" }}
{{- $text := toString $value }}
{{- if kindIs "slice" $value }}{{ $text = join "," $value }}{{ end }}
{{- if and (kindIs "float64" $value) (eq (floor $value) $value) }}{{ $text = printf "%.0f" $value }}{{ end }}
{{- if kindIs "invalid" $value }}
{{- else if not (has $flag $switches) }}
{{- if kindIs "bool" $value }}
{{- if $value }}{{ fail (printf "settings.%s needs a value. If you mean the word, put it in quotes." $flag) }}{{ end }}
{{- $text = "off" }}
{{- end }}
- {{ printf "--%s=%s" $flag $text | quote }}
{{- else if eq $text "true" }}
- {{ printf "--%s" $flag | quote }}
{{- else if ne $text "false" }}
{{- fail (printf "settings.%s must be true or false." $flag) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "ledger.check" -}}
{{- $tls := include "ledger.tlsMode" . }}
{{- if and (not $tls) (not .Values.insecure) }}
{{- fail "Set tls.secret to a Secret with the nodes' certificates or tls.certManager.enabled=true (docs/kubernetes.md), or insecure=true for a network where you trust every pod." }}
{{- end }}
{{- if and $tls .Values.insecure }}
{{- fail "Certificates (tls.secret, tls.certManager) and insecure=true exclude each other." }}
{{- end }}
{{- with .Values.tls.certManager }}
{{- if and .enabled $.Values.tls.secret }}
{{- fail "tls.secret and tls.certManager exclude each other." }}
{{- end }}
{{- if and .enabled (not (and .serverIssuer.name .peerIssuer.name .gossipSecret)) }}
{{- fail "tls.certManager needs serverIssuer.name, peerIssuer.name and gossipSecret (docs/kubernetes.md)." }}
{{- end }}
{{- end }}
{{- if and (or .Values.database.url (kindIs "bool" .Values.database.url)) .Values.database.secret }}
{{- fail "Set database.url or database.secret, not both." }}
{{- end }}
{{- with .Values.archive }}
{{- if and (or .url .credentialsSecret .keySecret) (not (and .url (or .credentialsSecret (contains "credentials=chain" (.url | default ""))))) }}
{{- fail "An archive needs both archive.url and archive.credentialsSecret, unless the URL has credentials=chain (docs/kubernetes.md)." }}
{{- end }}
{{- end }}
{{- if lt (int .Values.replicas) (int .Values.bootstrapExpect) }}
{{- fail (printf "replicas is %d, but the cluster begins only once %d nodes are up (bootstrapExpect)." (int .Values.replicas) (int .Values.bootstrapExpect)) }}
{{- end }}
{{- end }}
