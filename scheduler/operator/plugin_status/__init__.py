"""Keeps the status of the PodGroups and ElasticQuotas of scheduler-plugins."""
