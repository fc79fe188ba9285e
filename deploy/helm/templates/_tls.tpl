{{/* Where the keys come from: secret, certificates (Secrets of cert-manager), csi, or nothing without TLS. */}}
{{- define "ledger.tlsMode" -}}
{{- $certManager := .Values.tls.certManager | default dict }}
{{- if $certManager.enabled }}{{ $certManager.csi | default false | ternary "csi" "certificates" }}
{{- else if .Values.tls.secret }}secret
{{- end }}
{{- end }}

{{- define "ledger.tlsFlags" -}}
{{- $mode := include "ledger.tlsMode" . }}
{{- if not $mode -}}
- --insecure
{{- else if eq $mode "csi" -}}
- --server-tls-cert-file=/etc/ledger-node/server/tls.crt
- --server-tls-key-file=/etc/ledger-node/server/tls.key
- --server-tls-ca-file=/etc/ledger-node/server/ca.crt
- --peer-tls-cert-file=/etc/ledger-node/peer/tls.crt
- --peer-tls-key-file=/etc/ledger-node/peer/tls.key
- --peer-tls-ca-file=/etc/ledger-node/peer/ca.crt
- --encrypt-key-file=/etc/ledger-node/gossip/gossip.key
{{- else -}}
- --server-tls-cert-file=/etc/ledger-node/tls/$(NODE_NAME).server.crt
- --server-tls-key-file=/etc/ledger-node/tls/$(NODE_NAME).server.key
- --server-tls-ca-file=/etc/ledger-node/tls/$(NODE_NAME).ca.crt
- --peer-tls-cert-file=/etc/ledger-node/tls/$(NODE_NAME).peer.crt
- --peer-tls-key-file=/etc/ledger-node/tls/$(NODE_NAME).peer.key
- --peer-tls-ca-file=/etc/ledger-node/tls/$(NODE_NAME).peer-ca.crt
- --encrypt-key-file=/etc/ledger-node/tls/$(NODE_NAME).gossip.key
{{- end }}
{{- end }}

{{/* The issuer, host names and usages of a certificate. Takes `root`, `node` and `use`, which is server or peer. */}}
{{- define "ledger.certificateRequest" -}}
{{- $hosts := list (printf "%s.%s" .node (include "ledger.peerDomain" .root)) }}
{{- if eq .use "server" -}}
issuer: {{ toJson .root.Values.tls.certManager.serverIssuer }}
hosts: {{ concat $hosts (include "ledger.serviceHosts" .root | splitList ",") (.root.Values.extraHosts | default list) | toJson }}
usages: [digital signature, key encipherment, server auth]
{{- else -}}
issuer: {{ toJson .root.Values.tls.certManager.peerIssuer }}
hosts: {{ toJson $hosts }}
usages: [digital signature, key encipherment, server auth, client auth]
{{- end }}
{{- end }}

{{- define "ledger.tlsVolumes" -}}
{{- $mode := include "ledger.tlsMode" . }}
{{- if eq $mode "csi" }}
{{- range $use := list "server" "peer" }}
{{- $request := include "ledger.certificateRequest" (dict "root" $ "node" "${POD_NAME}" "use" $use) | fromYaml }}
- name: {{ $use }}
  csi:
    driver: csi.cert-manager.io
    readOnly: true
    volumeAttributes:
      csi.cert-manager.io/issuer-name: {{ quote $request.issuer.name }}
      csi.cert-manager.io/issuer-kind: {{ quote $request.issuer.kind }}
      csi.cert-manager.io/issuer-group: {{ quote $request.issuer.group }}
      csi.cert-manager.io/common-name: ${POD_NAME}
      csi.cert-manager.io/dns-names: {{ join "," $request.hosts | quote }}
      csi.cert-manager.io/key-usages: {{ join "," $request.usages | quote }}
      csi.cert-manager.io/fs-group: '999'
{{- end }}
- name: gossip
  secret: { secretName: {{ quote .Values.tls.certManager.gossipSecret }}, defaultMode: 0440 }
{{- else }}
- name: tls
  emptyDir: { medium: Memory, sizeLimit: 16Mi }
- name: all-keys
  {{- if eq $mode "secret" }}
  secret: { secretName: {{ quote .Values.tls.secret }}, defaultMode: 0440 }
  {{- else }}
  projected:
    defaultMode: 0440
    sources:
      {{- range $i := until (int .Values.replicas) }}
      {{- $node := printf "%s-%d" (include "ledger.name" $) $i }}
      {{- range $use, $ca := dict "server" "ca" "peer" "peer-ca" }}
      # A pod does not wait for the certificates of other nodes.
      - secret:
          name: {{ $node }}-{{ $use }}
          optional: true
          items:
            - { key: tls.crt, path: {{ $node }}.{{ $use }}.crt }
            - { key: tls.key, path: {{ $node }}.{{ $use }}.key }
            - { key: ca.crt, path: {{ $node }}.{{ $ca }}.crt }
      {{- end }}
      - secret:
          name: {{ quote $.Values.tls.certManager.gossipSecret }}
          items:
            - { key: gossip.key, path: {{ $node }}.gossip.key }
      {{- end }}
  {{- end }}
{{- end }}
{{- end }}

{{/*
All pods of a StatefulSet have the same volumes, and a mount with subPathExpr would never see a renewed certificate. So a container
without ports copies the files of its own node, and the node sees only those. Takes `root` and `repeats`.
*/}}
{{- define "ledger.keyCopier" -}}
{{ include "ledger.image" .root }}
command:
  - sh
  - -c
  - |
    umask 077
    trap 'exit 1' TERM
    copy() {
      for part in server.key server.crt ca.crt peer.key peer.crt peer-ca.crt gossip.key; do
        from=/etc/ledger-node/all-keys/$NODE_NAME.$part to=/etc/ledger-node/tls/$NODE_NAME.$part
        cmp -s "$from" "$to" || { cat "$from" > "$to.new" && mv "$to.new" "$to"; } || return
      done
    }
    {{- if .repeats }}
    trap 'exit 0' TERM
    while true; do copy; sleep 5 & wait; done
    {{- else }}
    until copy; do sleep 5 & wait; done
    {{- end }}
env:
  - name: NODE_NAME
    valueFrom: { fieldRef: { fieldPath: metadata.name } }
resources:
  requests: { cpu: 10m, memory: 16Mi }
  limits: { cpu: 100m, memory: 64Mi }
volumeMounts:
  - { name: all-keys, mountPath: /etc/ledger-node/all-keys, readOnly: true }
  - { name: tls, mountPath: /etc/ledger-node/tls }
{{- end }}

{{- define "ledger.metricsSecret" -}}
{{ .Values.serviceMonitor.clientSecret | default (printf "%s-metrics" (include "ledger.name" .)) }}
{{- end }}

{{/* How Prometheus connects. It dials the IP address of a pod, which no certificate names. */}}
{{- define "ledger.scrapeTls" -}}
{{- $name := include "ledger.name" . }}
{{- $endpoint := .Values.serviceMonitor.endpoint | default dict }}
{{- $secret := include "ledger.metricsSecret" . }}
{{- $hasToken := or $endpoint.authorization $endpoint.bearerTokenSecret $endpoint.bearerTokenFile $endpoint.oauth2 -}}
scheme: https
{{- if not $endpoint.tlsConfig }}
tlsConfig:
  serverName: {{ $name }}.{{ .Release.Namespace }}
  {{- if and $hasToken .Values.tls.secret }}
  ca: { secret: { name: {{ quote .Values.tls.secret }}, key: {{ $name }}-0.ca.crt } }
  {{- else }}
  ca: { secret: { name: {{ quote $secret }}, key: ca.crt } }
  {{- end }}
  {{- if not $hasToken }}
  cert: { secret: { name: {{ quote $secret }}, key: tls.crt } }
  keySecret: { name: {{ quote $secret }}, key: tls.key }
  {{- end }}
{{- end }}
{{- end }}
