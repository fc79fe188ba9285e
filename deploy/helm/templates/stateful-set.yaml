{{- include "ledger.check" . }}
{{- include "ledger.checkStorage" . }}
{{- include "ledger.checkHold" . }}
{{- $name := include "ledger.name" . }}
{{- $tls := include "ledger.tlsMode" . }}
{{- $copiesKeys := has $tls (list "secret" "certificates") }}
{{- $scheme := ternary "HTTPS" "HTTP" (ne $tls "") }}
{{- $everyAddress := .Values.ipv6 | default false | ternary "[::]" "0.0.0.0" }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "ledger.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ $name }}-peers
  # The bootstrap members wait for each other, so they have to start together.
  podManagementPolicy: Parallel
  minReadySeconds: {{ int .Values.minReadySeconds }}
  selector:
    matchLabels: {{- include "ledger.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "ledger.selector" . | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- with .Values.serviceAccountName }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      automountServiceAccountToken: false
      # Otherwise Kubernetes sets environment variables for every Service in the namespace.
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ add 30 (.Values.drainSeconds | default 0) }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- if .Values.spreadOverZones }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: {{- include "ledger.selector" . | nindent 14 }}
      {{- end }}
      affinity:
        {{- if .Values.affinity }}
        {{- toYaml .Values.affinity | nindent 8 }}
        {{- else }}
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "ledger.selector" . | nindent 20 }}
        {{- end }}
      {{- if $copiesKeys }}
      initContainers:
        - name: copy-keys
          {{- include "ledger.keyCopier" (dict "root" . "repeats" false) | nindent 10 }}
      {{- end }}
      containers:
        - name: ledger-node
          {{- include "ledger.image" . | nindent 10 }}
          args:
            - --node-name=$(NODE_NAME)
            - --cluster-name={{ .Values.clusterName | default $name }}
            - --data-dir=/var/lib/ledger-node/data
            - --bootstrap-expect={{ .Values.bootstrapExpect }}
            - --start-join-addrs={{ include "ledger.bootstrapAddresses" . }}
            - --bind-addr={{ $everyAddress }}:8301
            - --advertise-addr=$(NODE_NAME).{{ include "ledger.peerDomain" . }}:8301
            - --rpc-addr={{ $everyAddress }}:8300
            - --advertise-rpc-addr=$(NODE_NAME).{{ include "ledger.peerDomain" . }}:8300
            - --http-addr={{ $everyAddress }}:8000
            {{- with .Values.maxRulesVersion }}
            - --max-rules-version={{ . }}
            {{- end }}
            {{- with .Values.httpKeepAlive }}
            - --http-keep-alive={{ . }}
            {{- end }}
            {{- with .Values.drainSeconds }}
            - --drain-period={{ . }}s
            {{- end }}
            - {{ concat (include "ledger.serviceHosts" . | list) (.Values.extraHosts | default list) | join "," | printf "--http-allowed-hosts=%s" | quote }}
            {{- include "ledger.tlsFlags" . | nindent 12 }}
            {{- if and $tls (not (get (.Values.settings | default dict) "acl-policy-file")) }}
            # Only a new cluster stores this policy, so an upgrade never replaces the one in force.
            - --initial-policy-file=/opt/ledger-node/policy.csv
            {{- end }}
            {{- if or .Values.database.url (kindIs "bool" .Values.database.url) }}
            - {{ printf "--database-url=%s" (.Values.database.url | default "off") | quote }}
            {{- end }}
            {{- with .Values.archive.url }}
            - {{ printf "--archive-url=%s" . | quote }}
            {{- end }}
            {{- if .Values.archive.keySecret }}
            - --archive-key-file=/etc/ledger-node/archive/archive.key
            {{- end }}
            {{- with include "ledger.settings" . | trim }}
            {{- . | nindent 12 }}
            {{- end }}
          env:
            - name: NODE_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            {{- if .Values.spreadOverZones }}
            - name: LEDGER_NODE_ZONE
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" } }
            {{- end }}
            {{- with .Values.database.secret }}
            # Kubernetes does not expand variables in the value of a Secret. The node replaces $(NODE_NAME) itself.
            - name: LEDGER_NODE_DATABASE_URL
              valueFrom: { secretKeyRef: { name: {{ quote . }}, key: url } }
            {{- end }}
          {{- with .Values.archive.credentialsSecret }}
          envFrom:
            - secretRef: { name: {{ quote . }} }
          {{- end }}
          ports:
            - { name: grpc, containerPort: 8300 }
            - { name: gossip, containerPort: 8301, protocol: UDP }
            - { name: http, containerPort: 8000 }
          # Reading a long log may take minutes.
          startupProbe:
            httpGet: { path: /healthz, port: http, scheme: {{ $scheme }} }
            periodSeconds: 2
            failureThreshold: 900
          livenessProbe:
            httpGet: { path: /healthz, port: http, scheme: {{ $scheme }} }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: http, scheme: {{ $scheme }} }
            periodSeconds: 2
            timeoutSeconds: 2
            {{- with int .Values.readinessDelaySeconds }}
            initialDelaySeconds: {{ . }}
            {{- end }}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - { name: data, mountPath: /var/lib/ledger-node }
            - { name: tmp, mountPath: /tmp }
            {{- if .Values.archive.keySecret }}
            - { name: archive-key, mountPath: /etc/ledger-node/archive, readOnly: true }
            {{- end }}
            {{- if $copiesKeys }}
            - { name: tls, mountPath: /etc/ledger-node/tls, readOnly: true }
            {{- else if $tls }}
            {{- range list "server" "peer" "gossip" }}
            - { name: {{ . }}, mountPath: /etc/ledger-node/{{ . }}, readOnly: true }
            {{- end }}
            {{- end }}
        {{- if $copiesKeys }}
        - name: renew-keys
          {{- include "ledger.keyCopier" (dict "root" . "repeats" true) | nindent 10 }}
        {{- end }}
      volumes:
        - name: tmp
          emptyDir: {}
        {{- with .Values.archive.keySecret }}
        - name: archive-key
          secret: { secretName: {{ quote . }}, defaultMode: 0440 }
        {{- end }}
        {{- if $tls }}
        {{- include "ledger.tlsVolumes" . | trim | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size }}
