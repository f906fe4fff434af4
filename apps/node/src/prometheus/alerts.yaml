# Alert rules for Prometheus, over each node's /metrics. They depend on no job name.
#
# A counter appears with its first increment, which increase() misses. So a rule also fires for a series that is new on a known node.
groups:
  - name: revoada
    rules:
      - alert: RevoadaNoQuorum
        expr: revoada_cluster_condition{condition="no-quorum"} == 1
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} knows no leader with a majority of the voters."
          description: "Writes fail. Start the missing voters; `revoada status` names them."
      - alert: RevoadaDegraded
        expr: revoada_cluster_condition{condition="degraded"} == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} reports a degraded cluster."
          description: "`revoada health` on that node gives the reason."
      - alert: RevoadaAppDown
        expr: |-
          sum by (job) (revoada_apps{state=~"down|failing"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "An app is down, or keeps failing."
          description: "`revoada apps` names it and its first broken link."
      - alert: RevoadaAtRisk
        expr: |-
          max by (job) (max_over_time(revoada_next_loss{state="at-risk"}[5m])) == 1
        for: 20m
        labels: { severity: warning }
        annotations:
          summary: "The cluster would not survive the loss of one of its machines."
          description: "`revoada risk list` gives the causes and remedies."
      - alert: RevoadaNodeDown
        expr: up == 0 and on (job, instance) last_over_time(revoada_node_term[7d])
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} does not answer scrapes."
          description: "`revoada incidents` tells what waits. If the machine is gone for good, run `revoada node remove NAME --gone`."
      - alert: RevoadaLogCorrupt
        expr: revoada_raft_log_corrupt == 1
        labels: { severity: critical }
        annotations:
          summary: "The Raft log of {{ $labels.instance }} is corrupt."
          description: "The node does not vote until the leader has refilled it. Check its disk."
      - alert: RevoadaStorageFailing
        expr: |-
          increase(revoada_raft_storage_failures_total[15m]) > 0
          or (revoada_raft_storage_failures_total > 0 unless revoada_raft_storage_failures_total offset 15m)
          and on (job, instance) revoada_node_term offset 15m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} failed to write its Raft log."
          description: "Repair the file system, or replace the disk."
      - alert: RevoadaDiskFull
        expr: |-
          revoada_node_disk_full == 1
          or increase(revoada_raft_disk_full_total[15m]) > 0
          or (revoada_raft_disk_full_total > 0 unless revoada_raft_disk_full_total offset 15m)
          and on (job, instance) revoada_node_term offset 15m
        labels: { severity: critical }
        annotations:
          summary: "The disk of {{ $labels.instance }} is full."
          description: "Delete resources or keys, or free some space, but move nothing out of the data directory."
      - alert: RevoadaSnapshotFailing
        expr: |-
          increase(revoada_local_snapshot_failures_total[15m]) > 0
          or (revoada_local_snapshot_failures_total > 0 unless revoada_local_snapshot_failures_total offset 15m)
          and on (job, instance) revoada_node_term offset 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} failed to write a local snapshot."
          description: "Its log gives the reason."
      - alert: RevoadaBackupFailed
        expr: revoada_backup_failed == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The last backup failed."
          description: "`revoada status` gives the reason."
      - alert: RevoadaBackupBlocked
        expr: revoada_backup_blocked == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The next backup will fail."
          description: "`revoada backup status` gives the reason."
      - alert: RevoadaBackupUnverified
        expr: revoada_backup_verification_failed == 1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "The last verification of a backup failed."
          description: "`revoada backup status` gives the reason."
      - alert: RevoadaCannotStartPods
        expr: max by (job) (revoada_health_problems{subject="pods"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A node takes no new pods, or a file system of its pods takes no writes."
          description: "`revoada health` names the cause."
      - alert: RevoadaStandbyFailing
        expr: max by (job) (revoada_health_problems{subject="standby"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A standby copy of a volume is missing or too old."
          description: "`revoada health` on a master names the volume and the cause."
      - alert: RevoadaFaceFailing
        expr: max by (job) (revoada_health_problems{subject="face"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A face is not served, or keeps failing."
          description: "`revoada health` names the face and its node."
      - alert: RevoadaTaskFailing
        expr: max by (job) (revoada_health_problems{subject="task"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A background task keeps failing."
          description: "`revoada health` names the task and its node."
      - alert: RevoadaBackupStale
        expr: revoada_backup_stale == 1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "The last whole backup is too old."
          description: "`revoada status` gives its age."
      - alert: RevoadaAuditFailing
        expr: revoada_audit_sink_failing == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot write its audit log."
          description: "Calls go on, and records may be lost. `revoada status` on that node gives the error."
      - alert: RevoadaChainUnsealed
        expr: revoada_chain_height - revoada_chain_sealed_height > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has blocks that the voters have not sealed."
          description: "Check that the voters reach each other."
      - alert: RevoadaChainAwaitsOperator
        expr: revoada_chain_sealed_height - revoada_chain_operator_signed_height > 0
        for: 1d
        labels: { severity: info }
        annotations:
          summary: "{{ $labels.instance }} has blocks that no operator has signed."
          description: "Review and sign them; `revoada formation explain` tells how."
      - alert: RevoadaLeaderClockWrong
        expr: revoada_cluster_clock_trusted == 0 and on (job, instance) revoada_node_leads == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The clock of the leader {{ $labels.instance }} differs from those of the voters."
          description: "Check its time synchronization."
      - alert: RevoadaDutyFailing
        expr: |-
          increase(revoada_cluster_duty_failures_total[15m]) > 0
          or (revoada_cluster_duty_failures_total > 0 unless revoada_cluster_duty_failures_total offset 15m)
          and on (job, instance) revoada_node_term offset 15m
        labels: { severity: warning }
        annotations:
          summary: "The duty {{ $labels.duty }} failed on {{ $labels.instance }}."
          description: "Its log gives the reason."
      - alert: RevoadaDutyLost
        expr: |-
          increase(revoada_cluster_duty_losses_total[15m]) > 0
          or (revoada_cluster_duty_losses_total > 0 unless revoada_cluster_duty_losses_total offset 15m)
          and on (job, instance) revoada_node_term offset 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} lost the lease of the duty {{ $labels.duty }}."
          description: "Look for stalls of the node and gaps in its network."
      - alert: RevoadaFaceRestarting
        expr: |-
          increase(revoada_face_restarts_total[15m]) > 0
          or (revoada_face_restarts_total > 0 unless revoada_face_restarts_total offset 15m)
          and on (job, instance) revoada_node_term offset 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} restarted {{ $labels.task }}."
          description: "`revoada status` on that node gives the error."
      - alert: RevoadaFaceMemoryHigh
        expr: revoada_face_thread_memory_bytes / revoada_face_thread_memory_limit_bytes > 0.85
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The faces of {{ $labels.instance }} are near their memory limit."
          description: "They are restarted at the limit. Raise --face-memory."
      - alert: RevoadaAddressUnreachable
        expr: max by (job, address) (revoada_address_unreachable) == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The floating address {{ $labels.address }} has no holder that visitors can reach."
          description: "`revoada health` gives the reason."
      - alert: RevoadaPodNetworkUnreachable
        expr: revoada_pod_network_unreachable_nodes > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "Pods on {{ $labels.instance }} cannot reach some nodes."
          description: "`revoada status` on that node names them."
      - alert: RevoadaNetworkPolicyFailing
        expr: |-
          increase(revoada_network_policy_failures_total[15m]) > 0
          or (revoada_network_policy_failures_total > 0 unless revoada_network_policy_failures_total offset 15m)
          and on (job, instance) revoada_node_term offset 15m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot write the rules of NetworkPolicies."
          description: "`revoada status` on that node gives the error."
      - alert: RevoadaNetworkPolicyDeleted
        expr: |-
          increase(revoada_network_policy_repairs_total[15m]) > 0
          or (revoada_network_policy_repairs_total > 0 unless revoada_network_policy_repairs_total offset 15m)
          and on (job, instance) revoada_node_term offset 15m
        labels: { severity: warning }
        annotations:
          summary: "Something deleted the rules of NetworkPolicies on {{ $labels.instance }}."
          description: "They are restored. Look for a firewall service that flushes the ruleset."
      - alert: RevoadaPeersNotAdmitted
        expr: |-
          increase(revoada_transport_not_admitted_total[15m]) > 20
          or (revoada_transport_not_admitted_total > 20 unless revoada_transport_not_admitted_total offset 15m)
          and on (job, instance) revoada_node_term offset 15m
        labels: { severity: info }
        annotations:
          summary: "{{ $labels.instance }} refuses peers that are not members."
          description: "A removed node may still be running."
      - alert: RevoadaHandshakesRefused
        expr: |-
          increase(revoada_transport_refused_handshakes_total[15m]) > 20
          or (revoada_transport_refused_handshakes_total > 20 unless revoada_transport_refused_handshakes_total offset 15m)
          and on (job, instance) revoada_node_term offset 15m
        labels: { severity: info }
        annotations:
          summary: "{{ $labels.instance }} refuses handshakes ({{ $labels.reason }})."
          description: "Something other than a node connects to its cluster port."
