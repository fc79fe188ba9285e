{{/* The spec of the StatefulSet that is being upgraded, as JSON. It is empty at an installation, and in `helm template`. */}}
{{- define "ledger.installedSpec" -}}
{{ (lookup "apps/v1" "StatefulSet" .Release.Namespace (include "ledger.name" .)).spec | default dict | toJson }}
{{- end }}

{{/* The bytes of a quantity such as 1.5Gi, which the API server returns as 1536Mi. It is empty for other notations. */}}
{{- define "ledger.bytes" -}}
{{- $units := dict "" 1 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 }}
{{- $number := regexFind "^[0-9.]*" . }}
{{- with get $units (trimPrefix $number .) }}{{ mulf $number . | printf "%.0f" }}{{ end }}
{{- end }}

{{/* The API server would refuse another size too, but only in the middle of the upgrade, and without saying what to do. */}}
{{- define "ledger.checkStorage" -}}
{{- range (include "ledger.installedSpec" . | fromJson).volumeClaimTemplates }}
{{- $size := .spec.resources.requests.storage }}
{{- $installed := include "ledger.bytes" $size }}
{{- $wanted := include "ledger.bytes" $.Values.storage.size }}
{{- if and (eq .metadata.name "data") $installed $wanted (ne $installed $wanted) }}
{{- fail (printf "storage.size is %s, but the StatefulSet has %s, and Kubernetes cannot change that in place. Keep the size, or follow \"Grow the volumes\" in docs/kubernetes.md." $.Values.storage.size $size) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "ledger.newestRules" -}}
{{ index .Chart.Annotations "ledger-node/rules-version" }}
{{- end }}

{{/*
Nodes serve only under rules version 9 or later. An upgrade with a values file forgets an earlier `--set`, and would thereby activate
newer rules, which cannot be undone.
*/}}
{{- define "ledger.checkHold" -}}
{{- $newest := include "ledger.newestRules" . | int }}
{{- $setting := get (.Values.settings | default dict) "max-rules-version" }}
{{- $held := 0 }}
{{- range dig "template" "spec" "containers" list (include "ledger.installedSpec" . | fromJson) }}
{{- $held = join " " .args | regexFind "--max-rules-version=[0-9]+" | trimPrefix "--max-rules-version=" | int | max $held | int }}
{{- end }}
{{- range list (int .Values.maxRulesVersion) (int $setting) $held }}
{{- if and . (lt . 9) }}
{{- fail (printf "This release cannot be held at rules version %d. Before you upgrade, set maxRulesVersion=9 with the chart and the image of 0.8.0, and wait for the rollout." .) }}
{{- end }}
{{- end }}
{{- if and $held (lt $held $newest) (kindIs "invalid" .Values.maxRulesVersion) (not $setting) }}
{{- fail (printf "The release is held at rules version %d, but this upgrade has no maxRulesVersion. Add maxRulesVersion: %d to your values to keep the hold, or set it to %d to activate the new rules, which cannot be undone." $held $held $newest) }}
{{- end }}
{{- end }}
