{{- include "berth.priorityQuota" (dict "root" . "name" (include "berth.fullname" .)) }}
