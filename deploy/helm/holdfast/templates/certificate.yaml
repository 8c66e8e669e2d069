{{- if .Values.tls.issuerRef }}
{{- $name := include "holdfast.name" . -}}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}
  {{- include "holdfast.objectLabels" (list $ $name "node") | nindent 2 }}
spec:
  secretName: {{ $name }}-tls
  issuerRef: {{ toJson .Values.tls.issuerRef }}
  dnsNames: {{ include "holdfast.dnsNames" (list . .Release.Namespace) }}
  usages: [digital signature, server auth]
  privateKey: { algorithm: ECDSA, size: 384, rotationPolicy: Always }
  # With cert-manager's default times, `holdfast doctor` would fail shortly before each renewal.
  duration: 8760h
  renewBefore: 2160h
{{- end }}
