{{- $name := include "holdfast.name" . }}
{{- range until (len .Values.members) }}
{{- if not (hasKey $.Values.members (add1 . | toString)) }}
{{- fail (printf "members lacks pod %d: the pods are numbered from 1, without a gap" (add1 .)) }}
{{- end }}
{{- end -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-config
data:
  # The options of each pod.
  {{- range $number, $member := .Values.members }}
  {{ $name }}-{{ $number }}: {{ printf "--node %d %s" (int64 $member.id) ($member.options | default "") | trim | quote }}
  {{- end }}
  cluster.toml: |
    {{- regexReplaceAll "(?m) +$" (include "holdfast.settings" . | trim | nindent 4) "" }}
    {{- range $number, $member := .Values.members }}

    [[members]]
    id = {{ int64 $member.id }}
    api = "{{ $name }}-{{ $number }}.{{ $name }}-nodes:7110"
    admin = "{{ $name }}-{{ $number }}.{{ $name }}-nodes:7111"
    peer = "{{ $name }}-{{ $number }}.{{ $name }}-nodes:7112"
    {{- end }}
