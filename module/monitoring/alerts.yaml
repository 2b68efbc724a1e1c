# Alert rules for Consul servers. They expect the labels job="consul", namespace, pet_set, and pod from docs/runbooks/monitoring.md.
groups:
  - name: consul
    rules:
      # Versions without consul_server_isLeader report the health of Autopilot only on the leader.
      # In 1.9.0 to 1.10.3 and 1.12.0 to 1.12.2, followers report it too, so this alert misses a lost leader while a server responds.
      - alert: ConsulHasNoLeader
        expr: |
          count by (namespace, pet_set) (up{job="consul"})
          unless on (namespace, pet_set) (
            consul_server_isLeader{job="consul"} == 1
            or (consul_autopilot_healthy{job="consul"} >= 0 unless on (namespace, pet_set) consul_server_isLeader{job="consul"})
          )
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: No server of {{ $labels.namespace }}/{{ $labels.pet_set }} reports that it is the leader.
          command: Test-ConsulPetSet {{ $labels.pet_set }} -Namespace {{ $labels.namespace }}

      # An update of three servers has no failure tolerance for up to about three minutes. One server never has any.
      - alert: ConsulHasNoFailureTolerance
        expr: |
          max by (namespace, pet_set) (
            consul_autopilot_failure_tolerance{job="consul"} unless on (namespace, pod) consul_server_isLeader{job="consul"} == 0
          ) == 0
          and on (namespace, pet_set) count by (namespace, pet_set) (up{job="consul"}) > 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.namespace }}/{{ $labels.pet_set }} loses its quorum if one more server fails.'
          command: Test-ConsulPetSet {{ $labels.pet_set }} -Namespace {{ $labels.namespace }}

      - alert: ConsulServersAreGone
        expr: |
          count by (namespace, pet_set) (max_over_time(up{job="consul"}[1h]))
          unless count by (namespace, pet_set) (up{job="consul"})
        for: 3m
        labels: { severity: critical }
        annotations:
          summary: Prometheus no longer finds any server of {{ $labels.namespace }}/{{ $labels.pet_set }}.
          command: Test-ConsulPetSet {{ $labels.pet_set }} -Namespace {{ $labels.namespace }}

      - alert: ConsulServerIsNotScraped
        expr: max by (namespace, pet_set, pod) (up{job="consul"}) == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Prometheus cannot read the metrics of {{ $labels.namespace }}/{{ $labels.pod }}.
          command: Get-ConsulPet {{ $labels.pod }} -Namespace {{ $labels.namespace }}

      # The quantile covers ten seconds, and is not a number without a write in that time. The average also works for rare writes.
      - alert: ConsulCommitsAreSlow
        expr: |
          max by (namespace, pet_set) (consul_raft_commitTime{job="consul", quantile="0.9"}) > 500
          or sum by (namespace, pet_set) (rate(consul_raft_commitTime_sum{job="consul"}[5m]))
            / sum by (namespace, pet_set) (rate(consul_raft_commitTime_count{job="consul"}[5m])) > 500
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Writes to {{ $labels.namespace }}/{{ $labels.pet_set }} often take more than 500 ms.
          command: Test-ConsulPetSet {{ $labels.pet_set }} -Namespace {{ $labels.namespace }}

      # The smallest heap of an hour is about the size of the data.
      - alert: ConsulDataGrowsFast
        expr: |
          max by (namespace, pet_set) (min_over_time(consul_runtime_alloc_bytes{job="consul"}[1h])) > 250e6
          > 1.5 * max by (namespace, pet_set) (min_over_time(consul_runtime_alloc_bytes{job="consul"}[1h] offset 1d))
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: The memory of {{ $labels.namespace }}/{{ $labels.pet_set }} has grown by more than half within a day.
          command: Measure-ConsulSnapshot -PetSet {{ $labels.pet_set }} -Namespace {{ $labels.namespace }}

      # Consul reports only the remaining time of a certificate. If that time rises, the certificate is new, and the
      # time is its lifetime. The rule keeps that value, also beyond the retention of Prometheus.
      - record: pod:consul_agent_tls_cert_renewed_lifetime:seconds
        expr: |
          max by (namespace, pet_set, pod) (consul_agent_tls_cert_expiry{job="consul"} > 0)
          > last_over_time(pod:consul_agent_tls_cert_expiry:seconds[1d])
          or last_over_time(pod:consul_agent_tls_cert_renewed_lifetime:seconds[1d])

      # This rule must follow the one above, which compares with its previous value.
      - record: pod:consul_agent_tls_cert_expiry:seconds
        expr: max by (namespace, pet_set, pod) (consul_agent_tls_cert_expiry{job="consul"} > 0)

      # Without TLS, the metric is zero or not a number.
      # cert-manager and Vault renew a short-lived certificate before the last tenth of its lifetime.
      - alert: ConsulCertificateExpires
        expr: |
          min by (namespace, pet_set) (
            consul_agent_tls_cert_expiry{job="consul"} != 0
            unless on (namespace, pet_set, pod) (
              max by (namespace, pet_set, pod) (consul_agent_tls_cert_expiry{job="consul"})
              >= pod:consul_agent_tls_cert_renewed_lifetime:seconds / 10
            )
          ) < 14 * 24 * 3600
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: A certificate of {{ $labels.namespace }}/{{ $labels.pet_set }} expires within 14 days.
          description: After a renewal, this alert can continue for an hour, because Consul refreshes the metric hourly.
          command: Test-ConsulPetSet {{ $labels.pet_set }} -Namespace {{ $labels.namespace }}
