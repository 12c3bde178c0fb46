package monitoring

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
)

// The timeline of every unit test, in minutes. Prometheus scrapes once a minute, which is its default.
const (
	faultBegins = 2
	faultEnds   = 22
	testEnds    = 34 // all alerts have ended
)

// world is what Prometheus sees at one moment: a value for each series of each target. A counter's value is its growth per minute.
type world map[target]map[string]float64

type target struct{ cluster, group, instance string }

var (
	leader   = target{"main", "", "control-1"}
	follower = target{"main", "", "control-2"}
	producer = target{"main", "prod", "prod-1"}
	second   = target{"main", "prod", "prod-2"}
	worker   = target{"main", "maintenance", "maintenance-1"}
	// Another cluster, whose leader must not hide that main has none; an account that sees only its own agent; and a target that
	// isn't isthmus, and is down.
	otherLeader = target{"other", "", "other-control"}
	remote      = target{"remote", "prod", "remote-1"}
	foreign     = target{"", "", "database"}
)

// down is the value of a target that doesn't answer.
var down map[string]float64

const (
	okRequests      = `isthmus_meter_s3_requests_total{share="orders", op="put", result="ok"}`
	slowDisk        = `isthmus_control_log_seconds_bucket{le="0.4096"}`
	quickProduce    = `isthmus_wire_request_seconds_bucket{api="Produce", le="4.096"}`
	refusedLogins   = `isthmus_control_logins_total{method="aws-sigv4", result="unbound"}`
	failedRenewals  = `isthmus_iam_refresh_total{share="orders", role="produce", result="unavailable"}`
	failedTasks     = `isthmus_jobs_tasks_total{kind="deletion", result="failed"}`
	billingLag      = `isthmus_control_consumer_lag_seconds{consumer_group="billing", state="active"}`
	uncheckedLogins = `isthmus_wire_logins_total{mechanism="PLAIN", result="unchecked"}`
	aclDenials      = `isthmus_acl_denials_total{mode="on", resource_type="TOPIC"}`
	ownGrantEnd     = `isthmus_grant_end_timestamp_seconds{grant="auditors", share="orders"}`
	grantEnd        = `isthmus_control_grant_end_timestamp_seconds{grant="auditors", group="audit", share="orders"}`
)

// day is in seconds. A test begins at the time 0.
const day = 86400

func requestsThat(result string) string {
	return strings.Replace(okRequests, `"ok"`, `"`+result+`"`, 1)
}
func certificateIn(state string) string {
	return `isthmus_certificate_expiry_timestamp_seconds{use="--tls-cert", state="` + state + `"}`
}
func findingOf(kind string) string { return `isthmus_control_findings{kind="` + kind + `"}` }
func faultOf(fault string) string {
	return `isthmus_agent_share_faults{share="orders", fault="` + fault + `"}`
}

// healthy returns clusters that need nobody's attention, with the small troubles of any day.
func healthy() world {
	node := func() map[string]float64 {
		return map[string]float64{
			"isthmus_control_leader": 0, "isthmus_control_clock_frozen": 0, "isthmus_control_bucket_unfit": 0,
			slowDisk: 999, `isthmus_control_log_seconds_bucket{le="0.8192"}`: 1000, `isthmus_control_log_seconds_bucket{le="+Inf"}`: 1000,
			`isthmus_control_snapshots_total{result="ok"}`: 0.1, `isthmus_control_snapshots_total{result="failed"}`: 0,
		}
	}
	agent := func(members float64) map[string]float64 {
		return map[string]float64{"isthmus_agent_waiting": 0, "isthmus_agent_control_unreachable": 0, "isthmus_agentgroup_members": members}
	}
	w := world{leader: node(), follower: node(), otherLeader: {"isthmus_control_leader": 1}, producer: agent(2), second: agent(2), worker: agent(1), remote: agent(1), foreign: down}
	maps.Copy(w[leader], map[string]float64{
		"isthmus_control_leader": 1, `isthmus_control_agents{group="prod"}`: 2, `isthmus_control_agents{group="analytics"}`: 1,
		billingLag: 20, `isthmus_control_consumer_lag_seconds{consumer_group="nightly", state="empty"}`: 80000,
		`isthmus_control_logins_total{method="aws-sigv4", result="ok"}`: 1, refusedLogins: 0, findingOf("anonymous_clients"): 1, grantEnd: 10 * day,
	})
	maps.Copy(w[producer], map[string]float64{
		okRequests: 240, requestsThat("failed"): 2, requestsThat("throttled"): 5, requestsThat("canceled"): 40, faultOf("silent"): 0, faultOf("denied"): 0,
		`isthmus_meter_s3_requests_total{share="quiet", op="get", result="failed"}`: 1, // all of very few
		quickProduce: 5995, `isthmus_wire_request_seconds_bucket{api="Produce", le="8.192"}`: 6000, `isthmus_wire_request_seconds_bucket{api="Produce", le="+Inf"}`: 6000,
		`isthmus_wire_request_seconds_bucket{api="JoinGroup", le="4.096"}`: 0, `isthmus_wire_request_seconds_bucket{api="JoinGroup", le="8.192"}`: 0,
		`isthmus_wire_request_seconds_bucket{api="JoinGroup", le="+Inf"}`: 600, // waits by design
		`isthmus_produce_batches_total{code="0"}`:                         6000, `isthmus_produce_batches_total{code="19"}`: 10,
		"isthmus_produce_blocked_seconds_sum": 0.5, "isthmus_produce_alarms_total": 0, "isthmus_fetch_corrupt_total": 0,
		`isthmus_iam_refresh_total{share="orders", role="produce", result="ok"}`: 0.03, failedRenewals: 0,
		`isthmus_wire_logins_total{mechanism="PLAIN", result="wrong"}`: 3, uncheckedLogins: 0,
		`isthmus_acl_denials_total{mode="shadow", resource_type="TOPIC"}`: 600, aclDenials: 2, "isthmus_registry_recent_breaks": 1,
		certificateIn("valid"): day / 2, // cert-manager renews it in time
	})
	maps.Copy(w[worker], map[string]float64{`isthmus_jobs_tasks_total{kind="deletion", result="ok"}`: 2, failedTasks: 0.1})
	return w
}

// fault is a change of the healthy world, and the only alert that it may cause.
type fault struct {
	alert  string
	labels string // of the alert, besides the severity
	change func(world)
}

func set(t target, series string, value float64) func(world) {
	return func(w world) { w[t][series] = value }
}

// The labels of most alerts.
const (
	ofCluster  = `isthmus_cluster="main"`
	ofGroup    = ofCluster + ` isthmus_group="prod"`
	ofShare    = ofGroup + ` share="orders"`
	ofAgent    = ofGroup + ` instance="prod-1" job="isthmus"`
	ofFollower = ofCluster + ` instance="control-2"`
)

func faults() []fault {
	found := func(alert, kind string) fault { return fault{alert, ofCluster, set(leader, findingOf(kind), 1)} }
	unlabelled := func(t target, series string) fault {
		return fault{"IsthmusLabelsMissing", `instance="new" job="isthmus"`, func(w world) { w[t] = map[string]float64{series: 0} }}
	}
	return []fault{
		{"IsthmusProcessDown", ofAgent, func(w world) { w[producer], w[second]["isthmus_agentgroup_members"] = down, 1 }},
		unlabelled(target{"", "", "new"}, "isthmus_control_leader"),
		unlabelled(target{"main", "", "new"}, "isthmus_agent_waiting"),
		{"IsthmusNoLeader", ofCluster, func(w world) { w[leader] = maps.Clone(w[follower]) }},
		found("IsthmusControlNodeSilent", "silent_node"),
		found("IsthmusJournalStalled", "journal"),
		found("IsthmusLogTableNotUsed", "log_table"),
		{"IsthmusBucketUnfit", ofFollower + ` job="isthmus"`, set(follower, "isthmus_control_bucket_unfit", 1)},
		{"IsthmusControlDiskSlow", ofFollower, set(follower, slowDisk, 500)},
		{"IsthmusSnapshotsFail", ofFollower, set(follower, `isthmus_control_snapshots_total{result="failed"}`, 6)},
		{"IsthmusClockFrozen", ofCluster, set(leader, "isthmus_control_clock_frozen", 1)},
		{"IsthmusLimitNear", ofCluster + ` limit="users" option="none"`, set(leader, `isthmus_control_limit_used_ratio{limit="users", option="none"}`, 0.8)},
		{
			"IsthmusLimitNear", ofCluster + ` limit="deletion-queue" group="prod" option="isthmus group alter prod --segments"`,
			set(leader, `isthmus_control_limit_used_ratio{limit="deletion-queue", group="prod", option="isthmus group alter prod --segments"}`, 1),
		},
		found("IsthmusOldControlNodes", "old_nodes"),
		found("IsthmusSuspended", "suspended"),
		found("IsthmusSecretsKeyMissing", "secrets_key"),
		found("IsthmusClientsLockedOut", "locked_out"),
		found("IsthmusFilterBypassed", "bypassed_filters"),
		found("IsthmusAccessFileNotApplied", "access_file"),
		found("IsthmusEncryptionShutsOut", "encryption"),
		found("IsthmusBudgetUsedUp", "budget_used_up"),
		{"IsthmusGroupHasNoAgents", ofCluster + ` group="analytics"`, set(leader, `isthmus_control_agents{group="analytics"}`, 0)},
		found("IsthmusGroupLostRole", "lost_role"),
		{"IsthmusAgentNotServing", ofAgent, set(producer, "isthmus_agent_waiting", 1)},
		{"IsthmusAgentCutOff", `isthmus_cluster="remote" isthmus_group="prod"`, set(remote, "isthmus_agent_control_unreachable", 1)},
		{"IsthmusGossipSplit", ofGroup, set(second, "isthmus_agentgroup_members", 1)},
		{"IsthmusProducersWaitForMemory", ofAgent, set(producer, "isthmus_produce_blocked_seconds_sum", 60)},
		{"IsthmusBucketUnreachable", ofShare, set(producer, faultOf("silent"), 1)},
		{"IsthmusBucketAccessDenied", ofShare, set(producer, faultOf("denied"), 1)},
		{"IsthmusBucketThrottles", ofShare, set(producer, requestsThat("throttled"), 100)},
		{"IsthmusBucketThrottles", ofShare, func(w world) { w[producer][requestsThat("throttled")], w[producer][requestsThat("failed")] = 200, 600 }},
		{"IsthmusBucketRequestsFail", ofShare, set(producer, requestsThat("failed"), 100)},
		{"IsthmusCredentialsNotRenewed", ofShare + ` role="produce"`, set(producer, failedRenewals, 2)},
		{"IsthmusProduceSlow", ofGroup, set(producer, quickProduce, 5000)},
		{"IsthmusProduceFails", ofGroup, set(producer, `isthmus_produce_batches_total{code="19"}`, 2000)},
		{"IsthmusConsumerGroupBehind", ofCluster + ` consumer_group="billing"`, set(leader, billingLag, 400)},
		found("IsthmusTransactionStuck", "long_transaction"),
		found("IsthmusObjectsLost", "damaged_objects"),
		{"IsthmusCorruptRead", ofAgent, set(producer, "isthmus_fetch_corrupt_total", 1)},
		{"IsthmusJobsFail", ofCluster + ` isthmus_group="maintenance" kind="deletion"`, set(worker, failedTasks, 10)},
		found("IsthmusMergingBehind", "merge_backlog"),
		found("IsthmusGarbageNotDeleted", "garbage"),
		found("IsthmusTablesNotWritten", "tables"),
		found("IsthmusMirrorsNotCopied", "mirrors"),
		{"IsthmusMirrorBehind", ofCluster + ` topic="copy"`, set(leader, `isthmus_control_mirror_lag_seconds{share="acme", topic="copy"}`, 900)},
		found("IsthmusMirrorMayLackRecords", "mirror_records"),
		found("IsthmusStandbyBehind", "standby"),
		found("IsthmusStandbyNotReady", "pair"),
		found("IsthmusErasureOverdue", "erasure"),
		found("IsthmusSourceNotFollowed", "followed_sources"),
		{"IsthmusForeignObject", ofAgent, set(producer, "isthmus_produce_alarms_total", 1)},
		found("IsthmusCertificateCopied", "copied_certificate"),
		{"IsthmusCertificateDue", ofGroup + ` use="--tls-cert"`, set(second, certificateIn("due"), day)},
		{"IsthmusCertificateDue", ofCluster + ` use="--tls-cert"`, set(follower, certificateIn("due"), day)},
		{"IsthmusCertificateExpired", ofGroup + ` use="--tls-cert"`, set(second, certificateIn("expired"), -day)},
		{"IsthmusClientLoginsUnchecked", ofGroup, set(producer, uncheckedLogins, 10)},
		{"IsthmusACLsDeny", ofGroup, set(producer, aclDenials, 600)},
		{"IsthmusSchemaBreaksReaders", ofGroup, set(producer, "isthmus_registry_recent_breaks", 2)},
		found("IsthmusSchemasNotCopied", "outside_registry"),
		{"IsthmusGrantEndsSoon", ofCluster + ` grant="auditors" group="audit" share="orders"`, func(w world) { w[leader][grantEnd], w[worker][ownGrantEnd] = 2*day, 2*day }},
		{"IsthmusGrantHasEnded", ofCluster + ` grant="auditors" share="orders"`, func(w world) { w[leader][grantEnd], w[worker][ownGrantEnd] = -day, -day }},
		{"IsthmusGrantHasEnded", `isthmus_cluster="remote" grant="auditors" share="orders"`, set(remote, ownGrantEnd, -day)},
		{"IsthmusOwnGrantEndsSoon", `isthmus_cluster="remote" isthmus_group="prod" grant="auditors" share="orders"`, set(remote, ownGrantEnd, 2*day)},
		found("IsthmusNoticesNotDelivered", "notice_webhook"),
		found("IsthmusAuditNotArchived", "audit_archive"),
		{"IsthmusLoginsRefused", ofCluster + ` method="aws-sigv4" result="unbound"`, set(leader, refusedLogins, 6)},
	}
}

// routine is a day's work, minute by minute: restarts, an election, and mistakes that somebody corrects at once.
func routine(minute int, w world) {
	switch minute {
	case 3, 4:
		w[second], w[producer]["isthmus_agentgroup_members"] = down, 1
	case 5:
		w[second] = map[string]float64{"isthmus_agent_waiting": 1}
	case 8:
		w[leader], w[producer]["isthmus_agent_control_unreachable"], w[producer][uncheckedLogins] = down, 1, 4
	case 9:
		w[leader], w[follower]["isthmus_control_leader"], w[follower][findingOf("silent_node")] = down, 1, 1
	case 14:
		w[leader][refusedLogins], w[leader][billingLag], w[leader][findingOf("journal")] = 5, 900, 1
		w[producer][failedRenewals], w[producer][requestsThat("throttled")], w[producer][quickProduce] = 3, 100, 0
	}
}

type series struct {
	Series string `yaml:"series"`
	Values string `yaml:"values"`
}

// record turns the worlds of all minutes into promtool's series.
func record(change func(minute int, w world)) []series {
	values, totals := map[string][]string{}, map[string]float64{}
	for minute := 0; minute <= testEnds; minute++ {
		w := healthy()
		change(minute, w)
		now := map[string]float64{}
		for t, all := range w {
			labels := fmt.Sprintf(`job="isthmus", instance=%q`, t.instance)
			for _, l := range [][2]string{{"isthmus_cluster", t.cluster}, {"isthmus_group", t.group}} {
				if l[1] != "" {
					labels += fmt.Sprintf(", %s=%q", l[0], l[1])
				}
			}
			now["up{"+labels+"}"] = float64(min(len(all), 1))
			for s, v := range all {
				name, own, found := strings.Cut(s, "{")
				key := name + "{" + labels + "}"
				if found {
					key = name + "{" + labels + ", " + own
				}
				if strings.HasSuffix(name, "_total") || strings.HasSuffix(name, "_bucket") || strings.HasSuffix(name, "_sum") {
					totals[key] += v
					v = totals[key]
				}
				now[key] = v
			}
		}
		for key := range now {
			if values[key] == nil {
				values[key] = slices.Repeat([]string{"_"}, minute)
			}
		}
		for key := range values {
			value := "stale"
			if v, ok := now[key]; ok {
				value = strconv.FormatFloat(v, 'f', -1, 64)
			}
			values[key] = append(values[key], value)
		}
	}
	var all []series
	for _, key := range slices.Sorted(maps.Keys(values)) {
		all = append(all, series{key, strings.Join(values[key], " ")})
	}
	return all
}

var labelPair = regexp.MustCompile(`(\w+)="([^"]*)"`)

// UnitTests returns the input of promtool test rules for a file with the rules. In each test, one alert fires with the right labels and
// summary, no other ever fires, and the alert ends after its fault.
func UnitTests(rulesFile string) ([]byte, error) {
	// The names of the alerts that have fired so far, and those that are still active.
	fired := func(names ...string) []object {
		var samples []object
		for _, name := range names {
			samples = append(samples, object{"labels": fmt.Sprintf("{alertname=%q}", name), "value": 1})
		}
		end := fmt.Sprintf("%dm", testEnds)
		return []object{
			{"expr": `max by (alertname) (max_over_time(ALERTS{alertstate="firing"}[1h]))`, "eval_time": end, "exp_samples": samples},
			{"expr": "ALERTS", "eval_time": end},
		}
	}
	tests := []object{{"name": "healthy, with routine work", "interval": "1m", "input_series": record(routine), "promql_expr_test": fired()}}
	alerts := Alerts()
	for _, f := range faults() {
		i := slices.IndexFunc(alerts, func(a Alert) bool { return a.Name == f.alert })
		if i < 0 {
			return nil, fmt.Errorf("a fault expects the alert %s, which doesn't exist", f.alert)
		}
		a := alerts[i]
		labels := map[string]string{"severity": a.Severity}
		for _, pair := range labelPair.FindAllStringSubmatch(f.labels, -1) {
			labels[pair[1]] = pair[2]
		}
		summary := a.Summary
		for name, value := range labels {
			summary = strings.ReplaceAll(summary, "{{"+name+"}}", value) // what remains is not a label of the alert, and fails the test
		}
		tests = append(tests, object{
			"name": f.alert, "interval": "1m", "promql_expr_test": fired(f.alert),
			"input_series": record(func(minute int, w world) {
				if minute >= faultBegins && minute < faultEnds {
					f.change(w)
				}
			}),
			"alert_rule_test": []object{{
				"alertname": f.alert, "eval_time": fmt.Sprintf("%dm", faultEnds-1),
				"exp_alerts": []object{{"exp_labels": labels, "exp_annotations": object{"summary": summary, "runbook_url": a.Runbook()}}},
			}},
		})
	}
	return yaml.Marshal(object{"rule_files": []string{rulesFile}, "evaluation_interval": "1m", "tests": tests})
}
