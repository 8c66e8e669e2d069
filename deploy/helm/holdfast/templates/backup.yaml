{{- if .Values.backup.enabled }}
{{- $name := printf "%s-backup" (include "holdfast.name" .) }}
{{- $args := concat (list "backup" "--follow" "backups" "--name" $name) .Values.backup.options -}}
# The continuous backup.
{{ include "holdfast.follower" (dict "top" . "name" $name "key" "backup" "args" $args "storage" .Values.backup.storage "resources" .Values.backup.resources) }}
{{- end }}
