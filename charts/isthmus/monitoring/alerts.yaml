# Alerts for isthmus. make monitoring writes this file.
groups:
  - name: isthmus
    rules:
      - alert: IsthmusProcessDown
        expr: up{isthmus_cluster!=""} == 0
        for: 3m
        labels:
          severity: warning
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmusprocessdown
          summary: Prometheus can't reach {{ $labels.instance }} of cluster {{ $labels.isthmus_cluster }}.
      - alert: IsthmusLabelsMissing
        expr: max by (job, instance) (isthmus_control_leader{isthmus_cluster=""} or isthmus_control_leader{isthmus_group!=""} or isthmus_agent_waiting{isthmus_cluster=""} or isthmus_agent_waiting{isthmus_group=""})
        for: 5m
        labels:
          severity: warning
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmuslabelsmissing
          summary: The target {{ $labels.instance }} lacks the right labels isthmus_cluster and isthmus_group, which alerts and dashboards need.
      - alert: IsthmusNoLeader
        expr: count by (isthmus_cluster) (up{isthmus_cluster!="", isthmus_group=""}) unless on (isthmus_cluster) isthmus_control_leader == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmusnoleader
          summary: Cluster {{ $labels.isthmus_cluster }} has no leader, so nothing can be produced.
      - alert: IsthmusControlNodeSilent
        expr: max by (isthmus_cluster) (isthmus_control_findings{kind="silent_node"}) > 0
        for: 3m
        labels:
          severity: warning
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmuscontrolnodesilent
          summary: A control node of cluster {{ $labels.isthmus_cluster }} doesn't answer the leader, is behind its log, or can't use the bucket. Another failure may stop the cluster.
      - alert: IsthmusJournalStalled
        expr: max by (isthmus_cluster) (isthmus_control_findings{kind="journal"}) > 0
        for: 2m
        labels:
          severity: critical
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmusjournalstalled
          summary: Cluster {{ $labels.isthmus_cluster }} can't write its journal to the bucket, so nothing is acknowledged.
      - alert: IsthmusLogTableNotUsed
        expr: max by (isthmus_cluster) (isthmus_control_findings{kind="log_table"}) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmuslogtablenotused
          summary: Cluster {{ $labels.isthmus_cluster }} doesn't use the table for its log, so acknowledgements take longer.
      - alert: IsthmusBucketUnfit
        expr: isthmus_control_bucket_unfit == 1
        for: 2m
        labels:
          severity: critical
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmusbucketunfit
          summary: The bucket of cluster {{ $labels.isthmus_cluster }} lacks a feature that {{ $labels.instance }} needs to become leader.
      - alert: IsthmusControlDiskSlow
        expr: histogram_quantile(0.99, sum by (isthmus_cluster, instance, le) (rate(isthmus_control_log_seconds_bucket[5m]))) > 0.5
        for: 10m
        labels:
          severity: warning
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmuscontroldiskslow
          summary: Writes to the disk of control node {{ $labels.instance }} take more than half a second.
      - alert: IsthmusSnapshotsFail
        expr: sum by (isthmus_cluster, instance) (rate(isthmus_control_snapshots_total{result="failed"}[5m])) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmussnapshotsfail
          summary: Control node {{ $labels.instance }} can't write snapshots, so its log keeps growing.
      - alert: IsthmusClockFrozen
        expr: max by (isthmus_cluster) (isthmus_control_clock_frozen) == 1
        for: 2m
        labels:
          severity: warning
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmusclockfrozen
          summary: The clock of cluster {{ $labels.isthmus_cluster }} has jumped. Records and grants don't expire until you confirm it.
      - alert: IsthmusOldControlNodes
        expr: max by (isthmus_cluster) (isthmus_control_findings{kind="old_nodes"}) > 0
        for: 2m
        labels:
          severity: critical
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmusoldcontrolnodes
          summary: Cluster {{ $labels.isthmus_cluster }} serves no clients, because some of its control nodes are too old.
      - alert: IsthmusSuspended
        expr: max by (isthmus_cluster) (isthmus_control_findings{kind="suspended"}) > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmussuspended
          summary: Groups or people of cluster {{ $labels.isthmus_cluster }} are shut out since a restore.
      - alert: IsthmusSecretsKeyMissing
        expr: max by (isthmus_cluster) (isthmus_control_findings{kind="secrets_key"}) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmussecretskeymissing
          summary: A restore of cluster {{ $labels.isthmus_cluster }} would lose its pin and all passwords.
      - alert: IsthmusLimitNear
        expr: max by (isthmus_cluster, limit, group, share, option) (isthmus_control_limit_used_ratio) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmuslimitnear
          summary: 'Cluster {{ $labels.isthmus_cluster }} has used 80% or more of the limit {{ $labels.limit }}. The labels name its group or share, if any. Option that raises it: {{ $labels.option }}.'
      - alert: IsthmusBudgetUsedUp
        expr: max by (isthmus_cluster) (isthmus_control_findings{kind="budget_used_up"}) > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmusbudgetusedup
          summary: A group of cluster {{ $labels.isthmus_cluster }} has used up a budget, so its clients wait or are refused, or its garbage stays.
      - alert: IsthmusGroupHasNoAgents
        expr: max by (isthmus_cluster, group) (isthmus_control_agents) == 0
        for: 3m
        labels:
          severity: critical
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmusgrouphasnoagents
          summary: Group {{ $labels.group }} has grants but no agents, so clients can't connect there.
      - alert: IsthmusGroupLostRole
        expr: max by (isthmus_cluster) (isthmus_control_findings{kind="lost_role"}) > 0
        for: 3m
        labels:
          severity: critical
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmusgrouplostrole
          summary: A group has no agent left for a role that it has served, so its clients or its background work have stopped.
      - alert: IsthmusAgentNotServing
        expr: isthmus_agent_waiting == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmusagentnotserving
          summary: Agent {{ $labels.instance }} of group {{ $labels.isthmus_group }} can't finish its start or its login.
      - alert: IsthmusAgentCutOff
        expr: sum by (isthmus_cluster, isthmus_group) (isthmus_agent_control_unreachable) > 0
        for: 2m
        labels:
          severity: critical
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmusagentcutoff
          summary: Agents of group {{ $labels.isthmus_group }} can't reach the control plane.
      - alert: IsthmusGossipSplit
        expr: count by (isthmus_cluster, isthmus_group) (isthmus_agentgroup_members) > min by (isthmus_cluster, isthmus_group) (isthmus_agentgroup_members)
        for: 10m
        labels:
          severity: warning
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmusgossipsplit
          summary: Some agents of group {{ $labels.isthmus_group }} don't see each other.
      - alert: IsthmusProducersWaitForMemory
        expr: rate(isthmus_produce_blocked_seconds_sum[5m]) > 0.1
        for: 10m
        labels:
          severity: warning
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmusproducerswaitformemory
          summary: Producers wait for the memory of agent {{ $labels.instance }} of group {{ $labels.isthmus_group }}.
      - alert: IsthmusBucketUnreachable
        expr: sum by (isthmus_cluster, isthmus_group, share) (isthmus_agent_share_faults{fault="silent"}) > 0
        for: 2m
        labels:
          severity: critical
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmusbucketunreachable
          summary: The bucket of share {{ $labels.share }} doesn't answer agents of group {{ $labels.isthmus_group }}.
      - alert: IsthmusBucketAccessDenied
        expr: sum by (isthmus_cluster, isthmus_group, share) (isthmus_agent_share_faults{fault="denied"}) > 0
        for: 2m
        labels:
          severity: critical
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmusbucketaccessdenied
          summary: The bucket of share {{ $labels.share }} denies access to agents of group {{ $labels.isthmus_group }}.
      - alert: IsthmusBucketThrottles
        expr: sum by (isthmus_cluster, isthmus_group, share) (rate(isthmus_meter_s3_requests_total{result="throttled"}[5m])) / (sum by (isthmus_cluster, isthmus_group, share) (rate(isthmus_meter_s3_requests_total[5m])) > 0.1) > 0.1
        for: 5m
        labels:
          severity: warning
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmusbucketthrottles
          summary: The bucket of share {{ $labels.share }} throttles more than 10% of the requests of group {{ $labels.isthmus_group }}.
      - alert: IsthmusBucketRequestsFail
        expr: sum by (isthmus_cluster, isthmus_group, share) (rate(isthmus_meter_s3_requests_total{result="failed"}[5m])) / (sum by (isthmus_cluster, isthmus_group, share) (rate(isthmus_meter_s3_requests_total[5m])) > 0.1) > 0.1 unless sum by (isthmus_cluster, isthmus_group, share) (rate(isthmus_meter_s3_requests_total{result="throttled"}[5m])) / (sum by (isthmus_cluster, isthmus_group, share) (rate(isthmus_meter_s3_requests_total[5m])) > 0.1) > 0.1
        for: 5m
        labels:
          severity: warning
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmusbucketrequestsfail
          summary: More than 10% of the requests of group {{ $labels.isthmus_group }} to the bucket of share {{ $labels.share }} fail.
      - alert: IsthmusCredentialsNotRenewed
        expr: sum by (isthmus_cluster, isthmus_group, share, role) (rate(isthmus_iam_refresh_total{result!="ok"}[3m])) > 0
        for: 6m
        labels:
          severity: critical
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmuscredentialsnotrenewed
          summary: Group {{ $labels.isthmus_group }} can't renew its credentials for the role {{ $labels.role }} on share {{ $labels.share }}, and loses access when they expire.
      - alert: IsthmusProduceSlow
        expr: histogram_quantile(0.99, sum by (isthmus_cluster, isthmus_group, le) (rate(isthmus_wire_request_seconds_bucket{api="Produce"}[5m]))) > 5
        for: 10m
        labels:
          severity: warning
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmusproduceslow
          summary: More than 1% of the produce requests at group {{ $labels.isthmus_group }} take over 5 seconds.
      - alert: IsthmusProduceFails
        expr: sum by (isthmus_cluster, isthmus_group) (rate(isthmus_produce_batches_total{code!="0"}[5m])) / sum by (isthmus_cluster, isthmus_group) (rate(isthmus_produce_batches_total[5m])) > 0.05
        for: 10m
        labels:
          severity: critical
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmusproducefails
          summary: Group {{ $labels.isthmus_group }} answers more than 5% of its batches with an error.
      - alert: IsthmusConsumerGroupBehind
        expr: max by (isthmus_cluster, consumer_group) (isthmus_control_consumer_lag_seconds{state="active"}) > 300
        for: 10m
        labels:
          severity: warning
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmusconsumergroupbehind
          summary: Consumer group {{ $labels.consumer_group }} is more than 5 minutes behind.
      - alert: IsthmusTransactionStuck
        expr: max by (isthmus_cluster) (isthmus_control_findings{kind="long_transaction"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmustransactionstuck
          summary: A long transaction in cluster {{ $labels.isthmus_cluster }} holds back consumers with read_committed.
      - alert: IsthmusObjectsLost
        expr: max by (isthmus_cluster) (isthmus_control_findings{kind="damaged_objects"}) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmusobjectslost
          summary: Objects of cluster {{ $labels.isthmus_cluster }} are missing or damaged, and consumers stop at their records.
      - alert: IsthmusCorruptRead
        expr: increase(isthmus_fetch_corrupt_total[10m]) > 0
        labels:
          severity: critical
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmuscorruptread
          summary: Agent {{ $labels.instance }} of group {{ $labels.isthmus_group }} has read records that fail their checksums.
      - alert: IsthmusJobsFail
        expr: sum by (isthmus_cluster, isthmus_group, kind) (rate(isthmus_jobs_tasks_total{result="failed"}[10m])) / sum by (isthmus_cluster, isthmus_group, kind) (rate(isthmus_jobs_tasks_total[10m])) > 0.5
        for: 10m
        labels:
          severity: warning
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmusjobsfail
          summary: Most {{ $labels.kind }} tasks of group {{ $labels.isthmus_group }} fail.
      - alert: IsthmusMergingBehind
        expr: max by (isthmus_cluster) (isthmus_control_findings{kind="merge_backlog"}) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmusmergingbehind
          summary: The workers of cluster {{ $labels.isthmus_cluster }} don't keep up with merging, so its index grows and history takes more requests.
      - alert: IsthmusGarbageNotDeleted
        expr: max by (isthmus_cluster) (isthmus_control_findings{kind="garbage"}) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmusgarbagenotdeleted
          summary: Unused objects of cluster {{ $labels.isthmus_cluster }} are not being deleted, so its buckets keep growing.
      - alert: IsthmusTablesNotWritten
        expr: max by (isthmus_cluster) (isthmus_control_findings{kind="tables"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmustablesnotwritten
          summary: Tables of cluster {{ $labels.isthmus_cluster }} fail, or are far behind their topics.
      - alert: IsthmusMirrorsNotCopied
        expr: max by (isthmus_cluster) (isthmus_control_findings{kind="mirrors"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmusmirrorsnotcopied
          summary: Mirrors of cluster {{ $labels.isthmus_cluster }} have stopped, or don't advance.
      - alert: IsthmusMirrorBehind
        expr: max by (isthmus_cluster, topic) (isthmus_control_mirror_lag_seconds) > 300
        for: 15m
        labels:
          severity: warning
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmusmirrorbehind
          summary: Mirror {{ $labels.topic }} is more than 5 minutes behind its source.
      - alert: IsthmusMirrorMayLackRecords
        expr: max by (isthmus_cluster) (isthmus_control_findings{kind="mirror_records"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmusmirrormaylackrecords
          summary: A mirror of cluster {{ $labels.isthmus_cluster }} has missed records or withheld unreadable ones, or its source isn't watched.
      - alert: IsthmusStandbyBehind
        expr: max by (isthmus_cluster) (isthmus_control_findings{kind="standby"}) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmusstandbybehind
          summary: A failover to cluster {{ $labels.isthmus_cluster }} would lose more than its limit allows.
      - alert: IsthmusStandbyNotReady
        expr: max by (isthmus_cluster) (isthmus_control_findings{kind="pair"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmusstandbynotready
          summary: A failover of cluster {{ $labels.isthmus_cluster }} would fail, lose too much or leave a group behind, or the last one has left late records.
      - alert: IsthmusErasureOverdue
        expr: max by (isthmus_cluster) (isthmus_control_findings{kind="erasure"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmuserasureoverdue
          summary: An erasure in cluster {{ $labels.isthmus_cluster }} is overdue, so the bucket may still have a person's records.
      - alert: IsthmusSourceNotFollowed
        expr: max by (isthmus_cluster) (isthmus_control_findings{kind="followed_sources"}) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmussourcenotfollowed
          summary: A source of cluster {{ $labels.isthmus_cluster }} has topics without a mirror, or committed offsets that aren't copied.
      - alert: IsthmusForeignObject
        expr: increase(isthmus_produce_alarms_total[10m]) > 0
        labels:
          severity: critical
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmusforeignobject
          summary: Someone else stored an object under a key that only agent {{ $labels.instance }} of group {{ $labels.isthmus_group }} knew.
      - alert: IsthmusCertificateCopied
        expr: max by (isthmus_cluster) (isthmus_control_findings{kind="copied_certificate"}) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmuscertificatecopied
          summary: The certificate of an agent of cluster {{ $labels.isthmus_cluster }} was copied, and the copy may be in use.
      - alert: IsthmusCertificateDue
        expr: min by (isthmus_cluster, isthmus_group, use) (isthmus_certificate_expiry_timestamp_seconds{state="due"})
        for: 5m
        labels:
          severity: warning
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmuscertificatedue
          summary: A certificate of {{ $labels.use }} in cluster {{ $labels.isthmus_cluster }} needs renewing.
      - alert: IsthmusCertificateExpired
        expr: min by (isthmus_cluster, isthmus_group, use) (isthmus_certificate_expiry_timestamp_seconds{state="expired"})
        for: 1m
        labels:
          severity: critical
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmuscertificateexpired
          summary: A certificate of {{ $labels.use }} in cluster {{ $labels.isthmus_cluster }} has expired, so connections fail.
      - alert: IsthmusLoginsRefused
        expr: sum by (isthmus_cluster, method, result) (rate(isthmus_control_logins_total{result!="ok"}[5m])) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmusloginsrefused
          summary: The control plane of cluster {{ $labels.isthmus_cluster }} keeps refusing logins by {{ $labels.method }} ({{ $labels.result }}).
      - alert: IsthmusClientLoginsUnchecked
        expr: sum by (isthmus_cluster, isthmus_group) (rate(isthmus_wire_logins_total{result="unchecked"}[3m])) > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmusclientloginsunchecked
          summary: Agents of group {{ $labels.isthmus_group }} can't check the credentials of clients, so these can't log in.
      - alert: IsthmusClientsLockedOut
        expr: max by (isthmus_cluster) (isthmus_control_findings{kind="locked_out"}) > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmusclientslockedout
          summary: A group of cluster {{ $labels.isthmus_cluster }} locks out every client.
      - alert: IsthmusFilterBypassed
        expr: max by (isthmus_cluster) (isthmus_control_findings{kind="bypassed_filters"}) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmusfilterbypassed
          summary: A group of cluster {{ $labels.isthmus_cluster }} can read records that its filter withholds.
      - alert: IsthmusAccessFileNotApplied
        expr: max by (isthmus_cluster) (isthmus_control_findings{kind="access_file"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmusaccessfilenotapplied
          summary: The access of cluster {{ $labels.isthmus_cluster }} isn't what Terraform and its revocations say.
      - alert: IsthmusEncryptionShutsOut
        expr: max by (isthmus_cluster) (isthmus_control_findings{kind="encryption"}) > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmusencryptionshutsout
          summary: A group of cluster {{ $labels.isthmus_cluster }} can't use records of an encrypted share.
      - alert: IsthmusACLsDeny
        expr: sum by (isthmus_cluster, isthmus_group) (rate(isthmus_acl_denials_total{mode="on"}[5m])) > 1
        for: 10m
        labels:
          severity: warning
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmusaclsdeny
          summary: The ACLs of group {{ $labels.isthmus_group }} keep denying a client.
      - alert: IsthmusSchemaBreaksReaders
        expr: max by (isthmus_cluster, isthmus_group) (isthmus_registry_recent_breaks) > min by (isthmus_cluster, isthmus_group) (min_over_time(isthmus_registry_recent_breaks[1440m]))
        for: 1m
        labels:
          severity: warning
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmusschemabreaksreaders
          summary: A topic that group {{ $labels.isthmus_group }} may read has a new schema that may break its readers.
      - alert: IsthmusSchemasNotCopied
        expr: max by (isthmus_cluster) (isthmus_control_findings{kind="outside_registry"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmusschemasnotcopied
          summary: Cluster {{ $labels.isthmus_cluster }} can't copy schemas from an outside registry.
      - alert: IsthmusGrantEndsSoon
        expr: min by (isthmus_cluster, group, share, grant) (isthmus_control_grant_end_timestamp_seconds) - time() > 0 < 3 * 86400
        for: 5m
        labels:
          severity: warning
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmusgrantendssoon
          summary: Grant {{ $labels.grant }} expires within 3 days. Group {{ $labels.group }} then loses its access to share {{ $labels.share }}.
      - alert: IsthmusOwnGrantEndsSoon
        expr: min by (isthmus_cluster, isthmus_group, share, grant) (isthmus_grant_end_timestamp_seconds) - time() > 0 < 3 * 86400 unless on (isthmus_cluster, grant) isthmus_control_grant_end_timestamp_seconds
        for: 5m
        labels:
          severity: warning
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmusowngrantendssoon
          summary: Grant {{ $labels.grant }} expires within 3 days. Group {{ $labels.isthmus_group }} then loses its access to share {{ $labels.share }}.
      - alert: IsthmusGrantHasEnded
        expr: min by (isthmus_cluster, share, grant) (isthmus_control_grant_end_timestamp_seconds or isthmus_grant_end_timestamp_seconds) <= time()
        for: 1m
        labels:
          severity: warning
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmusgranthasended
          summary: Grant {{ $labels.grant }} has expired, so its group has lost that access to share {{ $labels.share }}.
      - alert: IsthmusNoticesNotDelivered
        expr: max by (isthmus_cluster) (isthmus_control_findings{kind="notice_webhook"}) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmusnoticesnotdelivered
          summary: The webhook of cluster {{ $labels.isthmus_cluster }} doesn't accept notices, such as those of grants that expire.
      - alert: IsthmusAuditNotArchived
        expr: max by (isthmus_cluster) (isthmus_control_findings{kind="audit_archive"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          runbook_url: https://github.com/isthmusdata/isthmus/blob/main/docs/reference/alerts.md#isthmusauditnotarchived
          summary: Cluster {{ $labels.isthmus_cluster }} can't write its audit log to the bucket.
