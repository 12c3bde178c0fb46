package monitoring

import (
	"bytes"
	"errors"
	"fmt"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/isthmusdata/isthmus/internal/finding"
)

// Runbooks is the page that has a section for each alert.
const Runbooks = "docs/reference/alerts.md"

const repository = "https://github.com/isthmusdata/isthmus/blob/main/"

// Severities of alerts.
const (
	critical = "critical" // clients are affected, or records are at risk
	warning  = "warning"  // can wait for working hours
)

// Alert is one alerting rule.
type Alert struct {
	Name, Severity string
	For            string // how long the query must find something; "": it fires at once
	Query          string
	Summary        string // {{label}} stands for a label's value
}

// Runbook returns the link to the alert's section of Runbooks.
func (a Alert) Runbook() string { return repository + Runbooks + "#" + strings.ToLower(a.Name) }

// reported is the query for one kind of warning of isthmus status. It leaves out the instance, so that an alert outlasts a change of
// leader.
func reported(kind string) string {
	return fmt.Sprintf(`max by (isthmus_cluster) (isthmus_control_findings{kind=%q}) > 0`, kind)
}

// bucketRequests finds the shares whose requests have a result more than a tenth of the time, as isthmus status does. A few requests
// prove nothing.
func bucketRequests(result string) string {
	const sum = `sum by (isthmus_cluster, isthmus_group, share) (rate(isthmus_meter_s3_requests_total%s[5m]))`
	return fmt.Sprintf(sum+" / ("+sum+" > 0.1) > %g", `{result="`+result+`"}`, "", finding.BadPercent/100.0)
}

func shareFault(fault string) string {
	return fmt.Sprintf(`sum by (isthmus_cluster, isthmus_group, share) (isthmus_agent_share_faults{fault=%q}) > 0`, fault)
}

// certificates finds the certificates in a state. The process judges, because how early to warn depends on a certificate's life.
func certificates(state string) string {
	return fmt.Sprintf(`min by (isthmus_cluster, isthmus_group, use) (isthmus_certificate_expiry_timestamp_seconds{state=%q})`, state)
}

// endsSoon finds the times that lie within the next three days.
func endsSoon(labels, times string) string {
	return fmt.Sprintf(`min by (%s) (%s) - time() > 0 < 3 * 86400`, labels, times)
}

// Alerts returns all alerts. None fires because a process is missing from the targets: the Prometheus of an account may see only
// that account's agents.
func Alerts() []Alert {
	return []Alert{
		// Processes.
		{
			"IsthmusProcessDown", warning, "3m", `up{isthmus_cluster!=""} == 0`,
			"Prometheus can't reach {{instance}} of cluster {{isthmus_cluster}}.",
		},
		{
			"IsthmusLabelsMissing", warning, "5m",
			`max by (job, instance) (isthmus_control_leader{isthmus_cluster=""} or isthmus_control_leader{isthmus_group!=""} or isthmus_agent_waiting{isthmus_cluster=""} or isthmus_agent_waiting{isthmus_group=""})`,
			"The target {{instance}} lacks the right labels isthmus_cluster and isthmus_group, which alerts and dashboards need.",
		},

		// The control plane.
		{
			"IsthmusNoLeader", critical, "1m",
			`count by (isthmus_cluster) (up{isthmus_cluster!="", isthmus_group=""}) unless on (isthmus_cluster) isthmus_control_leader == 1`,
			"Cluster {{isthmus_cluster}} has no leader, so nothing can be produced.",
		},
		{
			"IsthmusControlNodeSilent", warning, "3m", reported("silent_node"),
			"A control node of cluster {{isthmus_cluster}} doesn't answer the leader, is behind its log, or can't use the bucket. Another failure may stop the cluster.",
		},
		{
			"IsthmusJournalStalled", critical, "2m", reported("journal"),
			"Cluster {{isthmus_cluster}} can't write its journal to the bucket, so nothing is acknowledged.",
		},
		{
			"IsthmusLogTableNotUsed", warning, "15m", reported("log_table"), // an upgrade waits 10 minutes for its rules
			"Cluster {{isthmus_cluster}} doesn't use the table for its log, so acknowledgements take longer.",
		},
		{
			"IsthmusBucketUnfit", critical, "2m", `isthmus_control_bucket_unfit == 1`,
			"The bucket of cluster {{isthmus_cluster}} lacks a feature that {{instance}} needs to become leader.",
		},
		{
			"IsthmusControlDiskSlow", warning, "10m",
			`histogram_quantile(0.99, sum by (isthmus_cluster, instance, le) (rate(isthmus_control_log_seconds_bucket[5m]))) > 0.5`,
			"Writes to the disk of control node {{instance}} take more than half a second.",
		},
		{
			"IsthmusSnapshotsFail", warning, "10m",
			`sum by (isthmus_cluster, instance) (rate(isthmus_control_snapshots_total{result="failed"}[5m])) > 0`,
			"Control node {{instance}} can't write snapshots, so its log keeps growing.",
		},
		{
			"IsthmusClockFrozen", warning, "2m", `max by (isthmus_cluster) (isthmus_control_clock_frozen) == 1`,
			"The clock of cluster {{isthmus_cluster}} has jumped. Records and grants don't expire until you confirm it.",
		},
		{
			"IsthmusOldControlNodes", critical, "2m", reported("old_nodes"),
			"Cluster {{isthmus_cluster}} serves no clients, because some of its control nodes are too old.",
		},
		{
			"IsthmusSuspended", critical, "5m", reported("suspended"),
			"Groups or people of cluster {{isthmus_cluster}} are shut out since a restore.",
		},
		{
			"IsthmusSecretsKeyMissing", warning, "10m", reported("secrets_key"),
			"A restore of cluster {{isthmus_cluster}} would lose its pin and all passwords.",
		},
		{
			"IsthmusLimitNear", warning, "10m", `max by (isthmus_cluster, limit, group, share, option) (isthmus_control_limit_used_ratio) > 0`,
			"Cluster {{isthmus_cluster}} has used 80% or more of the limit {{limit}}. The labels name its group or share, if any. Option that raises it: {{option}}.",
		},
		{
			"IsthmusBudgetUsedUp", critical, "5m", reported("budget_used_up"),
			"A group of cluster {{isthmus_cluster}} has used up a budget, so its clients wait or are refused, or its garbage stays.",
		},

		// Agents.
		{
			"IsthmusGroupHasNoAgents", critical, "3m", `max by (isthmus_cluster, group) (isthmus_control_agents) == 0`,
			"Group {{group}} has grants but no agents, so clients can't connect there.",
		},
		{
			"IsthmusGroupLostRole", critical, "3m", reported("lost_role"),
			"A group has no agent left for a role that it has served, so its clients or its background work have stopped.",
		},
		{
			"IsthmusAgentNotServing", warning, "5m", `isthmus_agent_waiting == 1`,
			"Agent {{instance}} of group {{isthmus_group}} can't finish its start or its login.",
		},
		{
			"IsthmusAgentCutOff", critical, "2m", `sum by (isthmus_cluster, isthmus_group) (isthmus_agent_control_unreachable) > 0`,
			"Agents of group {{isthmus_group}} can't reach the control plane.",
		},
		{
			"IsthmusGossipSplit", warning, "10m",
			`count by (isthmus_cluster, isthmus_group) (isthmus_agentgroup_members) > min by (isthmus_cluster, isthmus_group) (isthmus_agentgroup_members)`,
			"Some agents of group {{isthmus_group}} don't see each other.",
		},
		{
			"IsthmusProducersWaitForMemory", warning, "10m", `rate(isthmus_produce_blocked_seconds_sum[5m]) > 0.1`,
			"Producers wait for the memory of agent {{instance}} of group {{isthmus_group}}.",
		},

		// Buckets.
		{
			"IsthmusBucketUnreachable", critical, "2m", shareFault("silent"),
			"The bucket of share {{share}} doesn't answer agents of group {{isthmus_group}}.",
		},
		{
			"IsthmusBucketAccessDenied", critical, "2m", shareFault("denied"),
			"The bucket of share {{share}} denies access to agents of group {{isthmus_group}}.",
		},
		{
			"IsthmusBucketThrottles", warning, "5m", bucketRequests("throttled"),
			"The bucket of share {{share}} throttles more than 10% of the requests of group {{isthmus_group}}.",
		},
		{
			// The SDK repeats throttled deletions by itself, and the meter counts these attempts as failed.
			"IsthmusBucketRequestsFail", warning, "5m", bucketRequests("failed") + " unless " + bucketRequests("throttled"),
			"More than 10% of the requests of group {{isthmus_group}} to the bucket of share {{share}} fail.",
		},
		{
			"IsthmusCredentialsNotRenewed", critical, "6m",
			`sum by (isthmus_cluster, isthmus_group, share, role) (rate(isthmus_iam_refresh_total{result!="ok"}[3m])) > 0`,
			"Group {{isthmus_group}} can't renew its credentials for the role {{role}} on share {{share}}, and loses access when they expire.",
		},

		// Records.
		{
			"IsthmusProduceSlow", warning, "10m",
			`histogram_quantile(0.99, sum by (isthmus_cluster, isthmus_group, le) (rate(isthmus_wire_request_seconds_bucket{api="Produce"}[5m]))) > 5`,
			"More than 1% of the produce requests at group {{isthmus_group}} take over 5 seconds.",
		},
		{
			"IsthmusProduceFails", critical, "10m",
			`sum by (isthmus_cluster, isthmus_group) (rate(isthmus_produce_batches_total{code!="0"}[5m])) / sum by (isthmus_cluster, isthmus_group) (rate(isthmus_produce_batches_total[5m])) > 0.05`,
			"Group {{isthmus_group}} answers more than 5% of its batches with an error.",
		},
		{
			"IsthmusConsumerGroupBehind", warning, "10m",
			fmt.Sprintf(`max by (isthmus_cluster, consumer_group) (isthmus_control_consumer_lag_seconds{state="active"}) > %g`, finding.MaxLag.Seconds()),
			"Consumer group {{consumer_group}} is more than 5 minutes behind.",
		},
		{
			"IsthmusTransactionStuck", warning, "5m", reported("long_transaction"),
			"A long transaction in cluster {{isthmus_cluster}} holds back consumers with read_committed.",
		},
		{
			"IsthmusObjectsLost", critical, "1m", reported("damaged_objects"),
			"Objects of cluster {{isthmus_cluster}} are missing or damaged, and consumers stop at their records.",
		},
		{
			"IsthmusCorruptRead", critical, "", `increase(isthmus_fetch_corrupt_total[10m]) > 0`,
			"Agent {{instance}} of group {{isthmus_group}} has read records that fail their checksums.",
		},

		// Jobs.
		{
			"IsthmusJobsFail", warning, "10m",
			`sum by (isthmus_cluster, isthmus_group, kind) (rate(isthmus_jobs_tasks_total{result="failed"}[10m])) / sum by (isthmus_cluster, isthmus_group, kind) (rate(isthmus_jobs_tasks_total[10m])) > 0.5`,
			"Most {{kind}} tasks of group {{isthmus_group}} fail.",
		},
		{
			"IsthmusMergingBehind", warning, "10m", reported("merge_backlog"),
			"The workers of cluster {{isthmus_cluster}} don't keep up with merging, so its index grows and history takes more requests.",
		},
		{
			"IsthmusGarbageNotDeleted", warning, "10m", reported("garbage"),
			"Unused objects of cluster {{isthmus_cluster}} are not being deleted, so its buckets keep growing.",
		},
		{
			"IsthmusTablesNotWritten", warning, "5m", reported("tables"),
			"Tables of cluster {{isthmus_cluster}} fail, or are far behind their topics.",
		},
		{
			"IsthmusMirrorsNotCopied", warning, "5m", reported("mirrors"),
			"Mirrors of cluster {{isthmus_cluster}} have stopped, or don't advance.",
		},
		{
			"IsthmusMirrorBehind", warning, "15m",
			`max by (isthmus_cluster, topic) (isthmus_control_mirror_lag_seconds) > 300`,
			"Mirror {{topic}} is more than 5 minutes behind its source.",
		},
		{
			"IsthmusMirrorMayLackRecords", warning, "5m", reported("mirror_records"),
			"A mirror of cluster {{isthmus_cluster}} has missed records or withheld unreadable ones, or its source isn't watched.",
		},
		{
			// The finding has waited for its own limit already.
			"IsthmusStandbyBehind", warning, "1m", reported("standby"),
			"A failover to cluster {{isthmus_cluster}} would lose more than its limit allows.",
		},
		{
			"IsthmusStandbyNotReady", warning, "5m", reported("pair"),
			"A failover of cluster {{isthmus_cluster}} would fail, lose too much or leave a group behind, or the last one has left late records.",
		},
		{
			"IsthmusErasureOverdue", warning, "5m", reported("erasure"),
			"An erasure in cluster {{isthmus_cluster}} is overdue, so the bucket may still have a person's records.",
		},
		{
			"IsthmusSourceNotFollowed", warning, "15m", reported("followed_sources"),
			"A source of cluster {{isthmus_cluster}} has topics without a mirror, or committed offsets that aren't copied.",
		},

		// Access.
		{
			"IsthmusForeignObject", critical, "", `increase(isthmus_produce_alarms_total[10m]) > 0`,
			"Someone else stored an object under a key that only agent {{instance}} of group {{isthmus_group}} knew.",
		},
		{
			"IsthmusCertificateCopied", critical, "1m", reported("copied_certificate"),
			"The certificate of an agent of cluster {{isthmus_cluster}} was copied, and the copy may be in use.",
		},
		{
			"IsthmusCertificateDue", warning, "5m", certificates("due"),
			"A certificate of {{use}} in cluster {{isthmus_cluster}} needs renewing.",
		},
		{
			"IsthmusCertificateExpired", critical, "1m", certificates("expired"),
			"A certificate of {{use}} in cluster {{isthmus_cluster}} has expired, so connections fail.",
		},
		{
			"IsthmusLoginsRefused", warning, "10m",
			`sum by (isthmus_cluster, method, result) (rate(isthmus_control_logins_total{result!="ok"}[5m])) > 0`,
			"The control plane of cluster {{isthmus_cluster}} keeps refusing logins by {{method}} ({{result}}).",
		},
		{
			"IsthmusClientLoginsUnchecked", critical, "5m",
			`sum by (isthmus_cluster, isthmus_group) (rate(isthmus_wire_logins_total{result="unchecked"}[3m])) > 0`,
			"Agents of group {{isthmus_group}} can't check the credentials of clients, so these can't log in.",
		},
		{
			"IsthmusClientsLockedOut", critical, "5m", reported("locked_out"),
			"A group of cluster {{isthmus_cluster}} locks out every client.",
		},
		{
			"IsthmusFilterBypassed", critical, "1m", reported("bypassed_filters"),
			"A group of cluster {{isthmus_cluster}} can read records that its filter withholds.",
		},
		{
			"IsthmusAccessFileNotApplied", warning, "5m", reported("access_file"),
			"The access of cluster {{isthmus_cluster}} isn't what Terraform and its revocations say.",
		},
		{
			"IsthmusEncryptionShutsOut", critical, "5m", reported("encryption"),
			"A group of cluster {{isthmus_cluster}} can't use records of an encrypted share.",
		},
		{
			"IsthmusACLsDeny", warning, "10m",
			`sum by (isthmus_cluster, isthmus_group) (rate(isthmus_acl_denials_total{mode="on"}[5m])) > 1`,
			"The ACLs of group {{isthmus_group}} keep denying a client.",
		},
		{
			// The gauge counts for 14 days. The alert lasts for a day after it has risen.
			"IsthmusSchemaBreaksReaders", warning, "1m",
			`max by (isthmus_cluster, isthmus_group) (isthmus_registry_recent_breaks)` +
				` > min by (isthmus_cluster, isthmus_group) (min_over_time(isthmus_registry_recent_breaks[1440m]))`,
			"A topic that group {{isthmus_group}} may read has a new schema that may break its readers.",
		},
		{
			"IsthmusSchemasNotCopied", warning, "5m", reported("outside_registry"),
			"Cluster {{isthmus_cluster}} can't copy schemas from an outside registry.",
		},
		{
			"IsthmusGrantEndsSoon", warning, "5m", endsSoon("isthmus_cluster, group, share, grant", "isthmus_control_grant_end_timestamp_seconds"),
			"Grant {{grant}} expires within 3 days. Group {{group}} then loses its access to share {{share}}.",
		},
		{
			// For an account that sees only its agents. With the control plane's metrics, IsthmusGrantEndsSoon says the same.
			"IsthmusOwnGrantEndsSoon", warning, "5m",
			endsSoon("isthmus_cluster, isthmus_group, share, grant", "isthmus_grant_end_timestamp_seconds") +
				" unless on (isthmus_cluster, grant) isthmus_control_grant_end_timestamp_seconds",
			"Grant {{grant}} expires within 3 days. Group {{isthmus_group}} then loses its access to share {{share}}.",
		},
		{
			// The two alerts above stop at the end, which is when clients are refused. Agents have the metric too, with another name.
			"IsthmusGrantHasEnded", warning, "1m",
			"min by (isthmus_cluster, share, grant) (isthmus_control_grant_end_timestamp_seconds or isthmus_grant_end_timestamp_seconds) <= time()",
			"Grant {{grant}} has expired, so its group has lost that access to share {{share}}.",
		},
		{
			"IsthmusNoticesNotDelivered", warning, "10m", reported("notice_webhook"),
			"The webhook of cluster {{isthmus_cluster}} doesn't accept notices, such as those of grants that expire.",
		},
		{
			"IsthmusAuditNotArchived", warning, "5m", reported("audit_archive"),
			"Cluster {{isthmus_cluster}} can't write its audit log to the bucket.",
		},
	}
}

// rules returns Prometheus's file of rules.
func (d Definitions) rules(alerts []Alert) ([]byte, error) {
	type rule struct {
		Alert       string            `yaml:"alert"`
		Expr        string            `yaml:"expr"`
		For         string            `yaml:"for,omitempty"`
		Labels      map[string]string `yaml:"labels"`
		Annotations map[string]string `yaml:"annotations"`
	}
	type group struct {
		Name  string `yaml:"name"`
		Rules []rule `yaml:"rules"`
	}
	all := group{Name: "isthmus"}
	var faults []error
	for _, a := range alerts {
		if _, err := d.check(a.Query, LabelsIn(a.Summary)); err != nil {
			faults = append(faults, fmt.Errorf("alert %s: %w", a.Name, err))
		}
		all.Rules = append(all.Rules, rule{
			Alert: a.Name, Expr: a.Query, For: a.For, Labels: map[string]string{"severity": a.Severity},
			Annotations: map[string]string{"summary": placeholder.ReplaceAllString(a.Summary, "{{ $$labels.$1 }}"), "runbook_url": a.Runbook()},
		})
	}
	file := bytes.NewBufferString("# Alerts for isthmus. make monitoring writes this file.\n")
	out := yaml.NewEncoder(file)
	out.SetIndent(2)
	faults = append(faults, out.Encode(map[string][]group{"groups": {all}}), out.Close())
	return file.Bytes(), errors.Join(faults...)
}
