{{- $name := include "holdfast.name" . }}
{{- $pods := list }}
{{- range $number, $_ := .Values.members }}
{{- $pods = append $pods (printf "%s-%s" $name $number) }}
{{- end -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}-job
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-job
rules:
  # Kubernetes cannot limit `create` to names.
  - { apiGroups: [""], resources: [secrets], verbs: [create] }
  - { apiGroups: [""], resources: [secrets], verbs: [get], resourceNames: [{{ $name }}, {{ $name }}-ca] }
  - { apiGroups: [""], resources: [secrets], verbs: [get, patch], resourceNames: [{{ $name }}-founding, {{ $name }}-tls, {{ $name }}-keys] }
  - { apiGroups: [apps], resources: [statefulsets], verbs: [get], resourceNames: [{{ $name }}] }
  - { apiGroups: [""], resources: [pods], verbs: [list] }
  - { apiGroups: [""], resources: [pods/eviction], verbs: [create], resourceNames: [{{ join ", " $pods }}] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-job
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-job }
subjects:
  - { kind: ServiceAccount, name: {{ $name }}-job }
---
# Creates the missing Secrets, records the founding, and restarts outdated pods one at a time.
# It is no hook: the pods wait for its Secrets, and it waits for the pods. A Job cannot be changed, so each revision has its own.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-job-{{ list .Values .Chart.Version .Release.Revision | toJson | sha256sum | trunc 8 }}
  labels: { app.kubernetes.io/name: {{ $name }}-job }
spec:
  # The program has waited and repeated already. A pod that was evicted or lost is replaced.
  podFailurePolicy:
    rules:
      - { action: Ignore, onPodConditions: [{ type: DisruptionTarget, status: "True" }] }
      - { action: FailJob, onExitCodes: { operator: In, values: [1, 2] } }
  template:
    metadata:
      labels: { app.kubernetes.io/name: {{ $name }}-job, holdfast-admin: "true" }
    spec:
      {{- include "holdfast.pod" . | nindent 6 }}
      serviceAccountName: {{ $name }}-job
      restartPolicy: Never
      # The program may be killed at any time.
      terminationGracePeriodSeconds: 1
      containers:
        - name: holdfast
          image: {{ include "holdfast.image" . }}
          command: [holdfast, kubernetes-job]
          args:
            - --name={{ $name }}
            - --config=/etc/holdfast/cluster.toml
            - --patience={{ .Values.patience }}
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
          resources:
            requests: { cpu: 10m, memory: 64Mi }
          {{- include "holdfast.container" . | nindent 10 }}
          volumeMounts:
            - { name: config, mountPath: /etc/holdfast, readOnly: true }
      volumes:
        - name: config
          projected:
            sources:
              - configMap: { name: {{ $name }}-config }
