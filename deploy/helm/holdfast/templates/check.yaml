{{- $name := include "holdfast.name" . }}
{{- $pod := dict "top" . "own" (.Values.job | default dict) "name" (printf "%s-check" $name) "component" "check" }}
{{- $_ := set $pod "requests" (dict "cpu" "10m" "memory" "64Mi") -}}
# The new image reads the new configuration before Helm changes anything. A rollback may lead to a revision that failed this check.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-check-{{ include "holdfast.revision" . }}
  {{- include "holdfast.objectLabels" (list . $pod.name "check") | nindent 2 }}
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  # For an image that cannot be pulled.
  activeDeadlineSeconds: 600
  ttlSecondsAfterFinished: 3600
  template:
    metadata:
      {{- include "holdfast.podMetadata" $pod | nindent 6 }}
    spec:
      {{- include "holdfast.pod" $pod | nindent 6 }}
      automountServiceAccountToken: false
      restartPolicy: Never
      containers:
        - name: holdfast
          image: {{ include "holdfast.image" . }}
          command:
            - sh
            - -ec
            - |
              {{- include "holdfast.refuseRenaming" . | nindent 14 -}}
              # The program refuses a wrong option before it reaches --help.
              echo "$OPTIONS" | while read -r options; do holdfast serve $options --help > /dev/null; done
              # No node runs before the Secrets exist. Argo CD runs this hook at the installation too.
              [ -e /etc/holdfast/access.secret ] && [ -e /etc/holdfast/tls.crt ] || exit 0
              cd /dev/shm
              ln -s /etc/holdfast/* .
              printenv CONFIG > cluster.toml
              exec holdfast config check
          env:
            {{- include "holdfast.foundings" . | nindent 12 }}
            - { name: HOLDFAST_CLUSTER_SECRET, valueFrom: { secretKeyRef: { name: {{ $name }}, key: cluster-secret, optional: true } } }
            - name: OPTIONS
              value: |
                {{- range .Values.members }}
                {{ include "holdfast.options" . }}
                {{- end }}
            - name: CONFIG
              value: {{ include "holdfast.config" . | quote }}
          {{- include "holdfast.container" $pod | nindent 10 }}
          volumeMounts:
            - { name: config, mountPath: /etc/holdfast, readOnly: true }
      volumes:
        - name: config
          projected:
            defaultMode: 0440
            sources:
              - secret: { name: {{ $name }}, items: [{ key: access-secret, path: access.secret }], optional: true }
              - secret: { name: {{ $name }}-tls, optional: true }
