{{/* SPDX-License-Identifier: Apache-2.0 */}}

{{/* A TOML value on one line. Helm's toToml would write the numbers of a values file as floats. */}}
{{- define "parley.toml.value" -}}
{{- $items := list }}
{{- if kindIs "map" . }}
  {{- range $key, $value := . }}
    {{- $items = append $items (printf "%s = %s" $key (include "parley.toml.value" $value)) }}
  {{- end }}
  {{- printf "{ %s }" (join ", " $items) }}
{{- else if kindIs "slice" . }}
  {{- range . }}{{ $items = append $items (include "parley.toml.value" .) }}{{ end }}
  {{- printf "[%s]" (join ", " $items) }}
{{- else }}
  {{- toRawJson . }}
{{- end }}
{{- end }}

{{/* A map of tables and of arrays of tables. */}}
{{- define "parley.toml.tables" -}}
{{- range $name, $content := . }}
{{- $isArray := kindIs "slice" $content }}
{{- range $table := ternary $content (list $content) $isArray }}

{{ printf (ternary "[[%s]]" "[%s]" $isArray) $name }}
{{- range $key, $value := $table }}
{{ $key }} = {{ include "parley.toml.value" $value }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
