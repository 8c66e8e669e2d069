{{/* Longer names would not fit into the labels that Kubernetes derives from them. */}}
{{- define "holdfast.name" -}}
{{- if not (regexMatch "^[a-z]([a-z0-9-]{0,24}[a-z0-9])?$" .Release.Name) }}
{{- fail "the name of the release must have at most 26 letters, digits and hyphens, and begin with a letter" }}
{{- end }}
{{- .Release.Name }}
{{- end }}

{{- define "holdfast.image" -}}
{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- end }}

{{/* cluster.toml without the members. JSON's values are also TOML's, and toToml would write large integers as floats. */}}
{{- define "holdfast.settings" -}}
{{- $files := dict "access" (dict "secret_file" "access.secret") "tls" (dict "certificate" "tls.crt" "key" "tls.key") }}
{{- range $section, $keys := mergeOverwrite (deepCopy .Values.config) $files }}
[{{ $section }}]
{{- range $key, $value := $keys }}
{{ $key }} = {{ toJson $value }}
{{- end }}
{{ end }}
{{- end }}

{{/* The names of the nodes' certificate, as a JSON array. Takes the context and the namespace. */}}
{{- define "holdfast.dnsNames" -}}
{{- $top := index . 0 }}
{{- $namespace := index . 1 }}
{{- $name := include "holdfast.name" $top }}
{{- $names := list "localhost" $name (printf "%s.%s" $name $namespace) }}
{{- range list "svc" (printf "svc.%s" $top.Values.tls.clusterDomain) }}
{{- $names = concat $names (list (printf "%s.%s.%s" $name $namespace .) (printf "*.%s-nodes.%s.%s" $name $namespace .)) }}
{{- end }}
{{- range until (max 7 (len $top.Values.members) | int) }}
{{- $names = append $names (printf "%s-%d.%s-nodes" $name (add1 .) $name) }}
{{- end }}
{{- concat $names $top.Values.tls.names | toJson }}
{{- end }}

{{/* What all pods have in common. It meets the Pod Security Standard "restricted". */}}
{{- define "holdfast.pod" -}}
# They would set variables that begin with HOLDFAST_.
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- end }}

{{- define "holdfast.container" -}}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end }}

{{/* Takes a value with `size` and `class`. */}}
{{- define "holdfast.claim" -}}
volumeClaimTemplates:
  - metadata:
      name: data
    spec:
      accessModes: [ReadWriteOnce]
      {{- with .class }}
      storageClassName: {{ quote . }}
      {{- end }}
      resources:
        requests: { storage: {{ .size }} }
{{- end }}

{{/*
One pod with a volume that follows the cluster: the backup, or a webhook sender.
Takes `top`, `name`, `key` (an entry of the Secret NAME-keys), `args`, `storage`, `resources`, and for a sender `secret`.
*/}}
{{- define "holdfast.follower" -}}
{{- $release := include "holdfast.name" .top }}
{{- $admins := list }}
{{- range $number, $_ := .top.Values.members }}
{{- $admins = append $admins (printf "https://%s-%s.%s-nodes:7111" $release $number $release) }}
{{- end -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .name }}
spec:
  serviceName: {{ .name }}
  replicas: 1
  # By default a pod that fails would never be replaced by a corrected one.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app.kubernetes.io/name: {{ .name }} }
  template:
    metadata:
      labels: { app.kubernetes.io/name: {{ .name }}, holdfast-admin: "true" }
    spec:
      {{- include "holdfast.pod" .top | nindent 6 }}
      automountServiceAccountToken: false
      containers:
        - name: holdfast
          image: {{ include "holdfast.image" .top }}
          workingDir: /var/lib/holdfast
          command: [holdfast]
          args: {{ toJson .args }}
          env:
            - { name: HOLDFAST_API, value: "https://{{ $release }}:7110" }
            - { name: HOLDFAST_ADMIN, value: {{ join "," $admins | quote }} }
            - { name: HOLDFAST_CA, value: /etc/holdfast/ca.crt }
            - { name: TMPDIR, value: /var/lib/holdfast }
            # The pod waits until the Job has made the key.
            - name: HOLDFAST_KEY
              valueFrom:
                secretKeyRef: { name: {{ $release }}-keys, key: {{ .key }} }
          resources: {{ toJson .resources }}
          {{- include "holdfast.container" . | nindent 10 }}
          volumeMounts:
            - { name: data, mountPath: /var/lib/holdfast }
            - { name: config, mountPath: /etc/holdfast, readOnly: true }
      volumes:
        - name: config
          projected:
            defaultMode: 0440
            sources:
              - secret: { name: {{ $release }}-tls, items: [{ key: ca.crt, path: ca.crt }] }
              {{- with .secret }}
              - secret: { name: {{ . }}, items: [{ key: secret, path: webhook.secret }] }
              {{- end }}
  {{- include "holdfast.claim" .storage | nindent 2 }}
{{- end }}
