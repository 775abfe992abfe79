# SPDX-License-Identifier: Apache-2.0
# Example rules for Prometheus. They assume that the scrape job is named "boato".
groups:
  - name: boato
    rules:
      - alert: BoatoNodeDown
        expr: up{job="boato"} == 0
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} does not answer"}
      - alert: BoatoProblem
        expr: max by (kind, severity, name) (boato_health_problem)
        for: 2m
        annotations: {summary: "{{ $labels.kind }}: {{ $labels.name }}. 'boato health' prints the cause and the remedy"}
      - alert: BoatoNodeAlone
        expr: boato_links{role="any"} == 0 and on (job) count by (job) (up) > 1
        for: 2m
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} has no links: run 'boato doctor net' there"}
      - alert: BoatoNoQuorum
        expr: boato_topic_quorum == 0
        for: 30s
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} reaches no majority of the replicas of {{ $labels.topic }}"}
      - alert: BoatoStoreUnwritable
        expr: boato_store_writable == 0
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "The store of {{ $labels.instance }} is full, blocked or has failed"}
      - alert: BoatoEventsLost
        expr: increase(boato_gaps_total{reason="lost"}[5m]) > 0
        labels: {severity: critical}
        annotations: {summary: "Subscribers at {{ $labels.instance }} have missed events"}
      - alert: BoatoReplicaMissing
        expr: boato_topic_replicas_reachable < boato_topic_replicas
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "A replica of {{ $labels.topic }} is unreachable"}
      - alert: BoatoReplicaBehind
        expr: boato_replica_lag_events > 1000
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} lacks {{ $value }} events of {{ $labels.topic }}"}
      - alert: BoatoConsumerBehind
        expr: max by (topic, cursor) (boato_consumer_lag_events) > 100000
        for: 15m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.cursor }} is {{ $value }} events behind in {{ $labels.topic }}"}
      - alert: BoatoQueueStalled
        expr: max by (queue) (boato_queue_oldest_age_seconds) > 900
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "A message has been in {{ $labels.queue }} for more than 15 minutes"}
      - alert: BoatoSlowReceipts
        expr: histogram_quantile(0.99, rate(boato_receipt_seconds_bucket[5m])) > 1 or
          histogram_quantile(0.99, rate(boato_order_receipt_seconds_bucket[5m])) > 1
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "Receipts at {{ $labels.instance }} take more than a second"}
      - alert: BoatoAccessRefused
        expr: increase(boato_access_refused_total[10m]) > 0
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} has refused data ({{ $labels.reason }}): 'boato status' there names the peer"}
