{{/*
The name with which the names of all objects begin. Volumes and Secrets are found by it, so another name would found a second cluster.
An installation therefore keeps its name. `helm template` cannot see one: holdfast.refuseRenaming covers that.
*/}}
{{- define "holdfast.name" -}}
{{- /* The context keeps the result, because each lookup is a request. */}}
{{- if not .holdfastName }}
  {{- $name := .Release.Name }}
  {{- $suffix := .Values.nameOverride | default .Chart.Name }}
  {{- /* The release's own name belongs to the parent chart. */}}
  {{- if and (or .Values.nameOverride (contains "/charts/" .Template.BasePath)) (ne $name $suffix) }}
    {{- $name = printf "%s-%s" $name $suffix }}
  {{- end }}
  {{- $name = .Values.fullnameOverride | default $name }}
  {{- $installed := list }}
  {{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items }}
    {{- $hasNodes := dig "spec" "template" "metadata" "annotations" "holdfast/settings" "" . }}
    {{- if and $hasNodes (eq (dig "metadata" "annotations" "meta.helm.sh/release-name" "" .) $.Release.Name) }}
      {{- $installed = append $installed .metadata.name }}
    {{- end }}
  {{- end }}
  {{- if and $installed (not (has $name $installed)) (not .Values.furtherCluster) }}
    {{- /* 0.6.0 took the release's name in a parent chart too. */}}
    {{- if or .Values.fullnameOverride .Values.nameOverride (not (has .Release.Name $installed)) }}
      {{- fail (printf "the name %s would found a second, empty cluster: set fullnameOverride to %s, or furtherCluster" $name (first $installed)) }}
    {{- end }}
    {{- $name = .Release.Name }}
  {{- end }}
  {{- /* Longer names would not fit into the labels that Kubernetes derives from them. */}}
  {{- if not (regexMatch "^[a-z]([a-z0-9-]{0,43}[a-z0-9])?$" $name) }}
    {{- fail (printf "the name %s must have at most 45 lowercase letters, digits and hyphens, and begin with a letter: set fullnameOverride" $name) }}
  {{- end }}
  {{- $_ := set . "holdfastName" $name }}
{{- end }}
{{- .holdfastName }}
{{- end }}

{{/* Variables for holdfast.refuseRenaming. Each is set if a cluster was founded: under the present name, a default one, or a custom one. */}}
{{- define "holdfast.foundings" -}}
{{- $names := dict "FOUNDED" (include "holdfast.name" .) "FOUNDED_ALONE" .Release.Name "FOUNDED_IN_PARENT" (printf "%s-holdfast" .Release.Name) -}}
# Whether these names have a cluster.
{{- range $variable, $name := $names }}
- { name: {{ $variable }}, valueFrom: { secretKeyRef: { name: {{ $name }}-founding, key: cluster, optional: true } } }
{{- end }}
- { name: FOUNDED_AS, valueFrom: { secretKeyRef: { name: {{ .Release.Name }}-holdfast-name, key: name, optional: true } } }
{{- end }}

{{- define "holdfast.refuseRenaming" -}}
{{- if not .Values.furtherCluster -}}
[ -z "$FOUNDED_ALONE$FOUNDED_IN_PARENT" ] || FOUNDED_AS={{ .Release.Name }}${FOUNDED_IN_PARENT:+-holdfast}
if [ -z "$FOUNDED" ] && [ -n "$FOUNDED_AS" ] && [ "$FOUNDED_AS" != {{ include "holdfast.name" . }} ]; then
  echo "this release has a cluster under another name: set fullnameOverride to $FOUNDED_AS, or furtherCluster"
  exit 1
fi
{{ end }}
{{- end }}

{{/* A Job cannot be changed, so its name ends with this. */}}
{{- define "holdfast.revision" -}}
{{ list .Values .Chart.Version .Release.Revision | toJson | sha256sum | trunc 8 }}
{{- end }}

{{/*
The labels that a workload shares with its pods, as JSON. Takes the context, the workload's name and its component.
Selectors are immutable and have only app.kubernetes.io/name, so that label differs for each workload.
*/}}
{{- define "holdfast.labels" -}}
{{- $top := index . 0 }}
{{- $labels := dict "app.kubernetes.io/name" (index . 1) "app.kubernetes.io/component" (index . 2) }}
{{- $release := dict "app.kubernetes.io/instance" $top.Release.Name }}
{{- merge $labels $release ($top.Values.commonLabels | default dict) (dict "app.kubernetes.io/part-of" "holdfast") | toJson }}
{{- end }}

{{/* The field `labels` of an object. Takes the same, and optionally labels that override these. */}}
{{- define "holdfast.objectLabels" -}}
{{- $top := index . 0 }}
{{- $chart := printf "%s-%s" $top.Chart.Name $top.Chart.Version | replace "+" "_" | trunc 63 | trimAll "-_." }}
{{- $helm := dict "helm.sh/chart" $chart "app.kubernetes.io/version" $top.Chart.AppVersion "app.kubernetes.io/managed-by" $top.Release.Service -}}
labels:
  {{- merge (dict) (index (append . nil) 3 | default dict) $helm (include "holdfast.labels" . | fromJson) | toYaml | nindent 2 }}
{{- end }}
