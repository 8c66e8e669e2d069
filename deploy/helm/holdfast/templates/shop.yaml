{{/*
The public front of deploy/haproxy, fitted to a pod. The Ingress ends the buyers' TLS. Shops call the nodes' Service, past this process.

The Service chooses a ready node for each connection. So there are no health checks, and each of three entries is one more attempt. Without
Holdfast-Reroute a node that does not sell closes its connections, which then move to other nodes.
*/}}
{{- define "holdfast.haproxy" -}}
{{- $name := include "holdfast.name" . }}
{{- $settings := toJson .Values.shop.settings }}
{{- $servers := list }}
{{- range list 1 2 3 }}{{ $servers = append $servers (printf "    server service-%d %s:7110${2}" . $name) }}{{ end }}
{{- $text := .Files.Get "files/haproxy.cfg" }}
{{- $text = regexReplaceAll "(?m)^ *#.*\n|^ +(user|group|server node-1-anyway|option httpchk|http-request set-header Holdfast-Reroute) .*\n" $text "" }}
{{- $text = regexReplaceAll "(?s)frontend shops .*?\n\n" $text "" }}
{{- $text = regexReplaceAll "(?m)^    bind .* ssl .*$" $text "    bind \"$$LISTEN\" v4v6" }}
{{- $text = regexReplaceAll "(?m)^    server node-1 \\S+ weight 1( track \\S+| check .*)?(.*)$" $text (join "\n" $servers) -}}
holdfast-settings.json: {{ quote $settings }}
holdfast-buyers.map: |
  {{- .Files.Get "files/holdfast-buyers.map" | trim | nindent 2 }}
haproxy.cfg: |
  {{- $text
    | replace "global\n" (printf "global\n    nbthread 2\n    fd-hard-limit 65536\n    tune.bufsize %d\n" (max 16384 (add 2048 (len $settings))))
    | replace "global\n" "global\n    setenv HOLDFAST_FOR_BUYERS yes\n    setenv HOLDFAST_CERTIFICATE at-the-ingress\n"
    | replace "libc,none" "libc"
    | replace "node.holdfast.internal" $name
    | trim | nindent 2 }}
{{- end }}

{{- if .Values.shop.enabled }}
{{- /* `helm upgrade --reuse-values` brings the default of 0.8.0. */}}
{{- $image := .Values.shop.image | replace "docker.io/library/nginx:1.28" "docker.io/library/haproxy:3.2" }}
{{- if contains "nginx" $image }}
{{- fail "the shop page is now served by HAProxy: remove shop.image from your values, or name an image of HAProxy 2.6 or later" }}
{{- end }}
{{- $release := include "holdfast.name" . }}
{{- $name := printf "%s-shop" $release }}
{{- $pod := dict "top" . "own" .Values.shop "name" $name "component" "shop" "settings" (include "holdfast.haproxy" .) -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  {{- include "holdfast.objectLabels" (list $ $name "shop") | nindent 2 }}
data:
  {{- include "holdfast.haproxy" . | nindent 2 }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  {{- include "holdfast.objectLabels" (list $ $name "shop") | nindent 2 }}
spec:
  replicas: {{ .Values.shop.replicas }}
  selector:
    matchLabels: { app.kubernetes.io/name: {{ $name }} }
  template:
    metadata:
      {{- include "holdfast.podMetadata" $pod | nindent 6 }}
    spec:
      {{- include "holdfast.pod" $pod | nindent 6 }}
      automountServiceAccountToken: false
      containers:
        - name: haproxy
          image: {{ $image }}
          command:
            - sh
            - -ec
            - |
              export LISTEN=:8080
              [ ! -e /proc/net/if_inet6 ] || LISTEN='[::]:8080'
              exec haproxy -W -db -f /etc/holdfast/haproxy.cfg
          ports:
            - { name: http, containerPort: 8080 }
          readinessProbe:
            httpGet: { path: /shop/page/settings.json, port: http }
            periodSeconds: 2
          lifecycle:
            preStop:
              sleep: { seconds: 10 }
          {{- include "holdfast.container" $pod | nindent 10 }}
          volumeMounts:
            - { name: config, mountPath: /etc/holdfast, readOnly: true }
      volumes:
        - name: config
          projected:
            sources:
              - configMap: { name: {{ $name }} }
              - secret: { name: {{ $release }}-tls, items: [{ key: ca.crt, path: holdfast-ca.pem }] }
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  {{- include "holdfast.objectLabels" (list $ $name "shop") | nindent 2 }}
spec:
  selector: { app.kubernetes.io/name: {{ $name }} }
  ports:
    - { name: http, port: 80, targetPort: http }
{{- with .Values.shop.ingress }}
{{- if .host }}
{{- if not (or .tlsSecret .tlsElsewhere) }}
{{- fail "buyers' tokens would cross the internet in clear: set shop.ingress.tlsSecret, or shop.ingress.tlsElsewhere=true if your load balancer or controller has the certificate" }}
{{- end }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ $name }}
  {{- include "holdfast.objectLabels" (list $ $name "shop") | nindent 2 }}
  annotations: {{ toJson .annotations }}
spec:
  {{- with .className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  {{- if .tlsSecret }}
  tls:
    - { hosts: [{{ quote .host }}], secretName: {{ quote .tlsSecret }} }
  {{- end }}
  rules:
    - host: {{ quote .host }}
      http:
        paths:
          {{- range list "/shop" "/v1" }}
          - { path: {{ . }}, pathType: Prefix, backend: { service: { name: {{ $name }}, port: { name: http } } } }
          {{- end }}
{{- end }}
{{- end }}
{{- end }}
