# For "promtool test rules". Each value of a series is one minute.
rule_files: [../../../module/monitoring/alerts.yaml]
tests:
  - name: The leader is lost, and a follower still reports the health of Autopilot
    interval: 1m
    input_series:
      - { series: 'up{job="consul",namespace="shop",pet_set="consul",pod="consul-0"}', values: 1x30 }
      - { series: 'up{job="consul",namespace="shop",pet_set="consul",pod="consul-1"}', values: 1x30 }
      - { series: 'consul_server_isLeader{job="consul",namespace="shop",pet_set="consul",pod="consul-0"}', values: 1 1 0 0 0 1 }
      - { series: 'consul_autopilot_healthy{job="consul",namespace="shop",pet_set="consul",pod="consul-1"}', values: 1x9 }
    promql_expr_test:
      - { eval_time: 2m, expr: 'count(ALERTS{alertname="ConsulHasNoLeader",alertstate="firing"})', exp_samples: [] }
      - { eval_time: 4m, expr: 'count(ALERTS{alertname="ConsulHasNoLeader",alertstate="firing"})', exp_samples: [{ value: 1 }] }
      - { eval_time: 5m, expr: 'count(ALERTS{alertname="ConsulHasNoLeader",alertstate="firing"})', exp_samples: [] }

  - name: The leader of Consul 1.8 is lost
    interval: 1m
    input_series:
      - { series: 'up{job="consul",namespace="shop",pet_set="consul",pod="consul-0"}', values: 1x30 }
      - { series: 'up{job="consul",namespace="shop",pet_set="consul",pod="consul-1"}', values: 1x30 }
      - { series: 'consul_autopilot_healthy{job="consul",namespace="shop",pet_set="consul",pod="consul-0"}', values: 1 1 stale _ _ 0 }
    promql_expr_test:
      - { eval_time: 1m, expr: 'count(ALERTS{alertname="ConsulHasNoLeader",alertstate="firing"})', exp_samples: [] }
      - { eval_time: 4m, expr: 'count(ALERTS{alertname="ConsulHasNoLeader",alertstate="firing"})', exp_samples: [{ value: 1 }] }
      - { eval_time: 5m, expr: 'count(ALERTS{alertname="ConsulHasNoLeader",alertstate="firing"})', exp_samples: [] }

  - name: An update is shorter than a failure, and only the leader counts
    interval: 1m
    input_series:
      - { series: 'up{job="consul",namespace="shop",pet_set="consul",pod="consul-0"}', values: 1x30 }
      - { series: 'up{job="consul",namespace="shop",pet_set="consul",pod="consul-1"}', values: 1x30 }
      - { series: 'consul_server_isLeader{job="consul",namespace="shop",pet_set="consul",pod="consul-0"}', values: 1x30 }
      - { series: 'consul_server_isLeader{job="consul",namespace="shop",pet_set="consul",pod="consul-1"}', values: 0x30 }
      - { series: 'consul_autopilot_failure_tolerance{job="consul",namespace="shop",pet_set="consul",pod="consul-0"}', values: 1 0 0 0 0 1 0x9 1 }
      - { series: 'consul_autopilot_failure_tolerance{job="consul",namespace="shop",pet_set="consul",pod="consul-1"}', values: 1x30 }
    promql_expr_test:
      - { eval_time: 4m, expr: 'count(ALERTS{alertname="ConsulHasNoFailureTolerance",alertstate="firing"})', exp_samples: [] }
      - { eval_time: 12m, expr: 'count(ALERTS{alertname="ConsulHasNoFailureTolerance",alertstate="firing"})', exp_samples: [{ value: 1 }] }
      - { eval_time: 16m, expr: 'count(ALERTS{alertname="ConsulHasNoFailureTolerance",alertstate="firing"})', exp_samples: [] }

  - name: One server has no tolerance to lose
    interval: 1m
    input_series:
      - { series: 'up{job="consul",namespace="shop",pet_set="consul",pod="consul-0"}', values: 1x9 }
      - { series: 'consul_autopilot_failure_tolerance{job="consul",namespace="shop",pet_set="consul",pod="consul-0"}', values: 0x9 }
    promql_expr_test:
      - { eval_time: 9m, expr: 'count(ALERTS{alertname="ConsulHasNoFailureTolerance",alertstate="firing"})', exp_samples: [] }

  - name: All Pods are deleted
    interval: 1m
    input_series:
      - { series: 'up{job="consul",namespace="shop",pet_set="consul",pod="consul-0"}', values: 1 1 stale _x5 1 }
    promql_expr_test:
      - { eval_time: 3m, expr: 'count(ALERTS{alertname="ConsulServersAreGone",alertstate="firing"})', exp_samples: [] }
      - { eval_time: 6m, expr: 'count(ALERTS{alertname="ConsulServersAreGone",alertstate="firing"})', exp_samples: [{ value: 1 }] }
      - { eval_time: 8m, expr: 'count(ALERTS{alertname="ConsulServersAreGone",alertstate="firing"})', exp_samples: [] }

  - name: A server does not respond
    interval: 1m
    input_series:
      - { series: 'up{job="consul",namespace="shop",pet_set="consul",pod="consul-0"}', values: 1 0x9 }
    promql_expr_test:
      - { eval_time: 4m, expr: 'count(ALERTS{alertname="ConsulServerIsNotScraped",alertstate="firing"})', exp_samples: [] }
      - { eval_time: 7m, expr: 'count(ALERTS{alertname="ConsulServerIsNotScraped",alertstate="firing"})', exp_samples: [{ value: 1 }] }

  - name: Writes are slow
    interval: 1m
    input_series:
      - { series: 'consul_raft_commitTime{job="consul",namespace="shop",pet_set="consul",pod="consul-0",quantile="0.9"}', values: 20x5 900x15 }
    promql_expr_test:
      - { eval_time: 10m, expr: 'count(ALERTS{alertname="ConsulCommitsAreSlow",alertstate="firing"})', exp_samples: [] }
      - { eval_time: 17m, expr: 'count(ALERTS{alertname="ConsulCommitsAreSlow",alertstate="firing"})', exp_samples: [{ value: 1 }] }

  - name: Writes are rare and slow, so most scrapes have no quantile
    interval: 1m
    input_series:
      - { series: 'consul_raft_commitTime{job="consul",namespace="shop",pet_set="consul",pod="consul-0",quantile="0.9"}', values: NaN NaN 900 NaN NaN NaN 900 NaN NaN NaN 900 NaN NaN NaN 900 NaN }
      - { series: 'consul_raft_commitTime_sum{job="consul",namespace="shop",pet_set="consul",pod="consul-0"}', values: 0+900x15 13500x15 }
      - { series: 'consul_raft_commitTime_count{job="consul",namespace="shop",pet_set="consul",pod="consul-0"}', values: 0+1x15 15x15 }
    promql_expr_test:
      - { eval_time: 9m, expr: 'count(ALERTS{alertname="ConsulCommitsAreSlow",alertstate="firing"})', exp_samples: [] }
      - { eval_time: 13m, expr: 'count(ALERTS{alertname="ConsulCommitsAreSlow",alertstate="firing"})', exp_samples: [{ value: 1 }] }
      - { eval_time: 22m, expr: 'count(ALERTS{alertname="ConsulCommitsAreSlow",alertstate="firing"})', exp_samples: [] }

  - name: One slow write in a quiet set, and many fast writes in a busy set, are not slow commits
    interval: 1m
    input_series:
      - { series: 'consul_raft_commitTime_sum{job="consul",namespace="shop",pet_set="quiet",pod="quiet-0"}', values: 0 0 9000x28 }
      - { series: 'consul_raft_commitTime_count{job="consul",namespace="shop",pet_set="quiet",pod="quiet-0"}', values: 0 0 1x28 }
      - { series: 'consul_raft_commitTime_sum{job="consul",namespace="shop",pet_set="busy",pod="busy-0"}', values: 0+120000x30 }
      - { series: 'consul_raft_commitTime_count{job="consul",namespace="shop",pet_set="busy",pod="busy-0"}', values: 0+6000x30 }
    promql_expr_test:
      - { eval_time: 30m, expr: 'count(max_over_time(ALERTS{alertname="ConsulCommitsAreSlow",alertstate="firing"}[30m]))', exp_samples: [] }

  - name: The data doubles
    interval: 1m
    input_series:
      - { series: 'consul_runtime_alloc_bytes{job="consul",namespace="shop",pet_set="consul",pod="consul-0"}', values: 200000000x1500 400000000x120 }
    promql_expr_test:
      - { eval_time: 25h, expr: 'count(ALERTS{alertname="ConsulDataGrowsFast",alertstate="firing"})', exp_samples: [] }
      - { eval_time: 27h, expr: 'count(ALERTS{alertname="ConsulDataGrowsFast",alertstate="firing"})', exp_samples: [{ value: 1 }] }

  - name: A short-lived certificate is renewed twice, and then no more
    interval: 1m
    input_series:
      - series: consul_agent_tls_cert_expiry{job="consul",namespace="shop",pet_set="consul",pod="consul-0"}
        values: 36000-60x499 36000-60x499 36000-60x590
    promql_expr_test:
      - eval_time: 25h
        expr: count(count_over_time(ALERTS{alertname="ConsulCertificateExpires"}[16h]))
        exp_samples: []
      - eval_time: 26h
        expr: count(ALERTS{alertname="ConsulCertificateExpires",alertstate="firing"})
        exp_samples: [{ value: 1 }]

  - name: A long-lived certificate is replaced by short-lived ones
    interval: 1m
    input_series:
      - series: consul_agent_tls_cert_expiry{job="consul",namespace="shop",pet_set="consul",pod="consul-0"}
        values: 300000000x60 86400-60x959 86400-60x959
    promql_expr_test:
      - eval_time: 16h
        expr: count(ALERTS{alertname="ConsulCertificateExpires",alertstate="firing"})
        exp_samples: [{ value: 1 }]
      - eval_time: 32h
        expr: count(count_over_time(ALERTS{alertname="ConsulCertificateExpires"}[14h]))
        exp_samples: []

  - name: The rules are loaded when ten days remain, and the server restarts
    interval: 1m
    input_series:
      - series: consul_agent_tls_cert_expiry{job="consul",namespace="shop",pet_set="consul",pod="consul-0"}
        values: 864000x20 stale _x3 0 862000x30
    promql_expr_test:
      - eval_time: 15m
        expr: count(ALERTS{alertname="ConsulCertificateExpires",alertstate="firing"})
        exp_samples: [{ value: 1 }]
      - eval_time: 50m
        expr: count(ALERTS{alertname="ConsulCertificateExpires",alertstate="firing"})
        exp_samples: [{ value: 1 }]

  - name: A certificate expires
    interval: 1m
    input_series:
      - series: consul_agent_tls_cert_expiry{job="consul",namespace="shop",pet_set="consul",pod="consul-0"}
        values: 9000000x15 90000x15
      - series: consul_agent_tls_cert_expiry{job="consul",namespace="shop",pet_set="consul",pod="consul-1"}
        values: 0x30
    promql_expr_test:
      - { eval_time: 15m, expr: 'count(ALERTS{alertname="ConsulCertificateExpires",alertstate="firing"})', exp_samples: [] }
      - { eval_time: 30m, expr: 'count(ALERTS{alertname="ConsulCertificateExpires",alertstate="firing"})', exp_samples: [{ value: 1 }] }
    alert_rule_test:
      - eval_time: 30m
        alertname: ConsulCertificateExpires
        exp_alerts:
          - exp_labels: { severity: warning, namespace: shop, pet_set: consul }
            exp_annotations:
              summary: A certificate of shop/consul expires within 14 days.
              description: After a renewal, this alert can continue for an hour, because Consul refreshes the metric hourly.
              command: Test-ConsulPetSet consul -Namespace shop
