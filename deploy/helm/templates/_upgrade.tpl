{{/* The default is repeated here, because `helm upgrade --reuse-values` takes the defaults of the installed chart. */}}
{{- define "ledger.minReadySeconds" -}}
{{ hasKey .Values "minReadySeconds" | ternary .Values.minReadySeconds 45 | int }}
{{- end }}

{{/* The spec of the StatefulSet that is being upgraded, as JSON. It is empty at an installation, and in `helm template`. */}}
{{- define "ledger.installedSpec" -}}
{{ (lookup "apps/v1" "StatefulSet" .Release.Namespace (include "ledger.name" .)).spec | default dict | toJson }}
{{- end }}

{{/*
With podManagementPolicy Parallel, Kubernetes 1.33 and earlier stop the next pod as soon as the last one is ready, whatever
minReadySeconds says. Delaying readiness has the same effect. It also keeps a restarted pod out of the Service, so by default only
the upgrade that first sets minReadySeconds does that.
*/}}
{{- define "ledger.readinessDelaySeconds" -}}
{{- if not (kindIs "invalid" .Values.readinessDelaySeconds) }}{{ int .Values.readinessDelaySeconds }}
{{- else if semverCompare "<1.34.0-0" .Capabilities.KubeVersion.Version }}
{{- $installed := include "ledger.installedSpec" . | fromJson }}
{{- if and (gt (int $installed.replicas) 1) (not $installed.minReadySeconds) }}{{ include "ledger.minReadySeconds" . }}{{ end }}
{{- end }}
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
{{- fail (printf "storage.size is %s, but the StatefulSet has %s, and Kubernetes cannot change that in place. Keep the size, or follow \"Grow the volumes\" in docs/deployment.md." $.Values.storage.size $size) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "ledger.newestRules" -}}
{{ index .Chart.Annotations "ledger-node/rules-version" }}
{{- end }}

{{/*
An older image would exit at every start because of the unknown flag. An upgrade with a values file forgets an earlier `--set`, and
would thereby activate newer rules, which cannot be undone.
*/}}
{{- define "ledger.checkHold" -}}
{{- $newest := include "ledger.newestRules" . | int }}
{{- $tag := .Values.image.tag | default "" }}
{{- if and .Values.maxRulesVersion (regexMatch "^v?0[.][1-6]([.-]|$)" $tag) }}
{{- fail (printf "image.tag is %s, but maxRulesVersion needs release 0.7 or later. To upgrade, set image.tag too. To go back to %s, set maxRulesVersion=0." $tag $tag) }}
{{- end }}
{{- if and (kindIs "invalid" .Values.maxRulesVersion) (not (get (.Values.settings | default dict) "max-rules-version")) }}
{{- range dig "template" "spec" "containers" list (include "ledger.installedSpec" . | fromJson) }}
{{- $held := join " " .args | regexFind "--max-rules-version=[0-9]+" | trimPrefix "--max-rules-version=" | int }}
{{- if and $held (lt $held $newest) }}
{{- fail (printf "The release is held at rules version %d, but this upgrade has no maxRulesVersion. Add maxRulesVersion: %d to your values to keep the hold. Set it to %d to activate the new rules, which cannot be undone, or to 0 if you are going back to an image of 0.6 or earlier." $held $held $newest) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
