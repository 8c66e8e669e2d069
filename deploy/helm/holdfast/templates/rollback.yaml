{{- /*
Helm deletes only the Job of the latest revision, so an earlier one outlives a refused upgrade. A rollback to its revision would restart no
pod, and Helm 3.19 fails on an object that the latest revision lacks. So these hooks delete that Job, after the check has passed.
`helm template` looks nothing up, and so omits them: `kubectl apply` would run them at once.
*/}}
{{- if lookup "apps/v1" "StatefulSet" .Release.Namespace "" }}
{{- $name := include "holdfast.name" . }}
{{- $job := printf "%s-job-%s" $name (include "holdfast.revision" .) }}
{{- $pod := dict "top" . "own" (.Values.job | default dict) "name" (printf "%s-rollback" $name) "component" "rollback" }}
{{- $_ := set $pod "requests" (dict "cpu" "10m" "memory" "64Mi") -}}
apiVersion: v1
kind: ServiceAccount
{{ include "holdfast.rollbackHook" (list $pod 1) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
{{ include "holdfast.rollbackHook" (list $pod 1) }}
rules:
  - { apiGroups: [batch], resources: [jobs], verbs: [delete], resourceNames: [{{ $job }}] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
{{ include "holdfast.rollbackHook" (list $pod 2) }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $pod.name }} }
subjects:
  - { kind: ServiceAccount, name: {{ $pod.name }} }
---
apiVersion: batch/v1
kind: Job
{{ include "holdfast.rollbackHook" (list $pod 3) }}
spec:
  backoffLimit: 1
  template:
    metadata:
      {{- include "holdfast.podMetadata" $pod | nindent 6 }}
    spec:
      {{- include "holdfast.pod" $pod | nindent 6 }}
      serviceAccountName: {{ $pod.name }}
      restartPolicy: Never
      containers:
        - name: holdfast
          image: {{ include "holdfast.image" . }}
          command: [holdfast, kubernetes-job, --delete={{ $job }}, --name={{ $name }}, --patience=1m]
          {{- include "holdfast.container" $pod | nindent 10 }}
{{- end }}

{{- /* The field `metadata`. Takes the pod's description and the hook's weight. */}}
{{- define "holdfast.rollbackHook" -}}
{{- $pod := first . -}}
metadata:
  name: {{ $pod.name }}
  {{- include "holdfast.objectLabels" (list $pod.top $pod.name $pod.component) | nindent 2 }}
  annotations:
    helm.sh/hook: pre-rollback
    helm.sh/hook-weight: {{ last . | quote }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
{{- end }}
