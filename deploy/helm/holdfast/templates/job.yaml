{{- /* The spec of a Job. Takes `top` and `component`: job or upkeep. */}}
{{- define "holdfast.job" -}}
{{- $name := include "holdfast.name" .top }}
{{- $pod := dict "top" .top "own" (.top.Values.job | default dict) "name" (printf "%s-%s" $name .component) "component" .component "isAdmin" true }}
{{- $_ := set $pod "requests" (dict "cpu" "10m" "memory" "64Mi") }}
{{- $isUpkeep := eq .component "upkeep" }}
{{- with .top -}}
# The program has waited and repeated already. A pod that was evicted or lost is replaced.
podFailurePolicy:
  rules:
    - { action: Ignore, onPodConditions: [{ type: DisruptionTarget, status: "True" }] }
    - { action: FailJob, onExitCodes: { operator: In, values: [1, 2] } }
template:
  metadata:
    {{- include "holdfast.podMetadata" $pod | nindent 4 }}
  spec:
    {{- include "holdfast.pod" $pod | nindent 4 }}
    serviceAccountName: {{ $name }}-job
    restartPolicy: Never
    # The program may be killed at any time.
    terminationGracePeriodSeconds: 1
    containers:
      - name: holdfast
        image: {{ include "holdfast.image" . }}
        command:
          - sh
          - -ec
          - |
            {{- if .Values.closed }}
            echo "warning: the value 'closed' keeps all buyers away"
            {{- end }}
            {{- include "holdfast.refuseRenaming" . | nindent 12 -}}
            exec holdfast kubernetes-job "$@"
          - holdfast
        args:
          - --name={{ $name }}
          - --config=/etc/holdfast/cluster.toml
          {{- /* A blocked upkeep must fail, and so keep its log, before the next one replaces it. */}}
          - --patience={{ ternary "3m" .Values.patience $isUpkeep }}
          {{- if $isUpkeep }}
          - --upkeep
          {{- /* An upgrade that Helm has reported as failed must not go on by itself. `helm template` always renders revision 1. */}}
          {{- if gt (int .Release.Revision) 1 }}
          - --no-restart
          {{- end }}
          {{- end }}
          {{- range $sender, $_ := .Values.webhooks }}
          - --webhook={{ $sender }}
          {{- end }}
          {{- if not .Values.tls.issuerRef }}
          {{- range include "holdfast.dnsNames" (list . "$(NAMESPACE)") | fromJsonArray }}
          - {{ printf "--dns-name=%s" . | quote }}
          {{- end }}
          {{- end }}
        env:
          - name: NAMESPACE
            valueFrom:
              fieldRef: { fieldPath: metadata.namespace }
          # It keeps copies of the secrets there, in memory.
          - { name: TMPDIR, value: /dev/shm }
          {{- include "holdfast.foundings" . | nindent 10 }}
          - { name: HOLDFAST_JOB_CERTIFICATE_LIFE, value: {{ .Values.tls.lifetime | default "730d" }} }
          {{- if not (has $name (list .Release.Name (printf "%s-holdfast" .Release.Name))) }}
          - { name: HOLDFAST_JOB_NAME_RECORD, value: {{ .Release.Name }}-holdfast-name }
          {{- end }}
          {{- /* Argo CD may track by the label `instance`, and would then prune the Secrets. */}}
          {{- $labels := omit (include "holdfast.labels" (list . $name "node") | fromJson) "app.kubernetes.io/instance" }}
          - { name: HOLDFAST_JOB_LABELS, value: {{ toJson $labels | quote }} }
        {{- include "holdfast.container" $pod | nindent 8 }}
        volumeMounts:
          - { name: config, mountPath: /etc/holdfast, readOnly: true }
    volumes:
      - name: config
        projected:
          sources:
            - configMap: { name: {{ $name }}-config }
{{- end }}
{{- end }}

{{- $name := include "holdfast.name" . }}
{{- $pods := list }}
{{- range $number, $_ := .Values.members }}
{{- $pods = append $pods (printf "%s-%s" $name $number) }}
{{- end -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}-job
  {{- include "holdfast.objectLabels" (list $ (printf "%s-job" $name) "job") | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-job
  {{- include "holdfast.objectLabels" (list $ (printf "%s-job" $name) "job") | nindent 2 }}
rules:
  # Kubernetes cannot limit `create` to names.
  - { apiGroups: [""], resources: [secrets], verbs: [create] }
  - { apiGroups: [""], resources: [secrets], verbs: [get], resourceNames: [{{ $name }}, {{ $name }}-ca] }
  - { apiGroups: [""], resources: [secrets], verbs: [get, patch], resourceNames: [{{ $name }}-founding, {{ $name }}-tls, {{ $name }}-keys] }
  - { apiGroups: [apps], resources: [statefulsets], verbs: [get], resourceNames: [{{ $name }}] }
  - { apiGroups: [""], resources: [pods], verbs: [list] }
  - { apiGroups: [""], resources: [pods], verbs: [delete], resourceNames: [{{ join ", " $pods }}] }
  - { apiGroups: [""], resources: [pods/eviction], verbs: [create], resourceNames: [{{ join ", " $pods }}] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-job
  {{- include "holdfast.objectLabels" (list $ (printf "%s-job" $name) "job") | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-job }
subjects:
  - { kind: ServiceAccount, name: {{ $name }}-job }
---
# Creates the missing Secrets, records the founding, and restarts outdated pods one at a time.
# It is no hook: the pods wait for its Secrets, and it waits for the pods.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-job-{{ include "holdfast.revision" . }}
  {{- include "holdfast.objectLabels" (list $ (printf "%s-job" $name) "job") | nindent 2 }}
spec:
  {{- include "holdfast.job" (dict "top" . "component" "job") | nindent 2 }}
---
# Renews the certificate. Under `helm template` it also restarts outdated pods, because a revert names a Job that is complete already.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $name }}-upkeep
  {{- include "holdfast.objectLabels" (list . (printf "%s-upkeep" $name) "upkeep") | nindent 2 }}
spec:
  schedule: {{ (.Values.job).schedule | default "*/5 * * * *" | quote }}
  # A run that cannot start must not block the corrected one.
  concurrencyPolicy: Replace
  successfulJobsHistoryLimit: 1
  jobTemplate:
    metadata:
      labels: {{ include "holdfast.labels" (list . (printf "%s-upkeep" $name) "upkeep") }}
    spec:
      {{- include "holdfast.job" (dict "top" . "component" "upkeep") | nindent 6 }}
