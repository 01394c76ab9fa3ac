{{- if and .Values.networkPolicy.enabled (not .Values.store.external) }}
{{- $store := .Values.store.name | quote }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{- include "env-cli.metadata" (list . "env-cli-members" dict) | nindent 2 }}
spec:
  podSelector: { matchLabels: { env-cli.io/store: {{ $store }} } }
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: 7371 }, { port: 7381 }]
      from:
        - podSelector: { matchLabels: { env-cli.io/store: {{ $store }} } }
    - ports: [{ port: 7371 }, { port: 9090 }]
      from:
        - podSelector: { matchLabels: { {{ include "env-cli.operatorLabel" . }} } }
        - podSelector: { matchLabels: { env-cli.io/job: {{ $store }} } }
        - podSelector: { matchLabels: { app.kubernetes.io/name: env-cli-test } }
    {{- if .Values.notifiers }}
    - ports: [{ port: 7371 }]
      from:
        - podSelector: { matchLabels: { app.kubernetes.io/name: env-cli-notify } }
    {{- end }}
    - ports: [{ port: 7371 }]
      {{- with .Values.networkPolicy.apiFrom }}
      from: {{ toJson . }}
      {{- end }}
    {{- if include "env-cli.servesHttp" . }}
    - ports: [{ port: 7391 }]
      {{- with .Values.networkPolicy.consoleFrom | default .Values.networkPolicy.apiFrom }}
      from: {{ toJson . }}
      {{- end }}
    {{- end }}
    {{- if .Values.store.region }}
    - ports: [{ port: 7361 }]
      {{- with .Values.networkPolicy.regionsFrom }}
      from: {{ toJson . }}
      {{- end }}
    {{- end }}
    - ports: [{ port: 9090 }]
      {{- with .Values.networkPolicy.metricsFrom }}
      from: {{ toJson . }}
      {{- end }}
{{- end }}
