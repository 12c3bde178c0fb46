package monitoring

import (
	"fmt"
	"strings"
)

// scope holds the matchers that limit a dashboard's queries to what its variables select.
type scope string

const (
	inCluster scope = `isthmus_cluster="$cluster"`
	inControl       = inCluster + `, isthmus_group=""`
	inGroup         = inCluster + `, isthmus_group="$group"`
	inShare         = inCluster + `, share="$share"`
)

// of selects the series of a metric. The metric may have matchers of its own.
func (s scope) of(metric string) string {
	if name, matchers, found := strings.Cut(metric, "{"); found {
		return name + "{" + string(s) + ", " + matchers
	}
	return metric + "{" + string(s) + "}"
}

// aggregate applies an operator such as sum, and keeps the labels that the legend shows.
func aggregate(operator, query, legend string, more ...string) line {
	if labels := append(LabelsIn(legend), more...); len(labels) > 0 {
		operator += " by (" + strings.Join(labels, ", ") + ") "
	}
	return line{operator + "(" + query + ")", legend}
}

func (s scope) sum(metric, legend string) line { return aggregate("sum", s.of(metric), legend) }
func (s scope) max(metric, legend string) line { return aggregate("max", s.of(metric), legend) }

func (s scope) rate(metric, legend string, more ...string) line {
	return aggregate("sum", "rate("+s.of(metric)+"[$__rate_interval])", legend, more...)
}

// quantile takes the buckets of a histogram.
func (s scope) quantile(q float64, buckets, legend string) line {
	return line{fmt.Sprintf("histogram_quantile(%g, %s)", q, s.rate(buckets, legend, "le").query), legend}
}

// latency shows the median and the 99th percentile.
func (s scope) latency(title, buckets string) panel {
	return graphOf(title, seconds, s.quantile(0.5, buckets, "median"), s.quantile(0.99, buckets, "99%"))
}

// ratio divides the rates of two counters.
func (s scope) ratio(part, whole, legend string) line {
	return line{s.rate(part, legend).query + " / " + s.rate(whole, legend).query, legend}
}

// down counts the processes that Prometheus can't reach.
func (s scope) down() line { return aggregate("sum", "1 - "+s.of("up"), "") }

// top keeps the ten largest values, so that a large cluster stays readable.
func top(l line) line { return line{"topk(10, " + l.query + ")", l.legend} }

func tileOf(title, unit string, l line, colours ...step) panel {
	return panel{kind: tile, title: title, unit: unit, lines: []line{l}, colours: colours}
}

func graphOf(title, unit string, lines ...line) panel {
	return panel{kind: graph, title: title, unit: unit, lines: lines}
}

// or says what it means that a panel is empty.
func (p panel) or(empty string) panel {
	p.empty = empty
	return p
}

// resources are the panels of the processes themselves.
func (s scope) resources() []panel {
	return []panel{
		graphOf("Processor cores in use", number, top(s.rate("process_cpu_seconds_total", "{{instance}}"))),
		graphOf("Resident memory", size, top(s.max("process_resident_memory_bytes", "{{instance}}"))),
		graphOf("Open files, of the limit", fraction, top(line{s.of("process_open_fds") + " / " + s.of("process_max_fds"), "{{instance}}"})),
	}
}

const (
	produced        = `isthmus_meter_kafka_bytes_total{api="produce"}`
	fetched         = `isthmus_meter_kafka_bytes_total{api="fetch"}`
	produceLatency  = `isthmus_wire_request_seconds_bucket{api="Produce"}`
	requests        = `isthmus_meter_s3_requests_total`
	failedRequests  = `isthmus_meter_s3_requests_total{result=~"failed|throttled"}`
	activeConsumers = `isthmus_control_consumer_lag_seconds{state="active"}`
)

func dashboards() []dashboard {
	return []dashboard{clusterDashboard(), groupDashboard(), shareDashboard(), controlDashboard(), jobsDashboard()}
}

func clusterDashboard() dashboard {
	s := inCluster
	return dashboard{name: "cluster", question: "Is the cluster healthy, who uses it, and who is behind?", rows: []row{
		{"Now", []panel{
			tileOf("Leaders", number, s.sum("isthmus_control_leader", ""), goodFrom(1)...),
			tileOf("Processes down", number, s.down(), badFrom(1)...),
			tileOf("Findings", number, s.sum("isthmus_control_findings", ""), badFrom(1)...),
			tileOf("Largest lag", seconds, s.max(activeConsumers, ""), badFrom(300)...).or("no consumers"),
			tileOf("Produced", bandwidth, s.rate(produced, "")),
			tileOf("Fetched", bandwidth, s.rate(fetched, "")),
			tileOf("Stored", size, s.max("isthmus_control_live_bytes", "")),
			tileOf("Topics", number, s.max("isthmus_control_topics", "")),
		}},
		{"Is anything wrong?", []panel{
			{kind: table, title: "Alerts", unit: number, empty: "none", lines: []line{s.max("ALERTS", "{{alertname}} {{alertstate}} {{severity}} {{isthmus_group}}")}},
			graphOf("Agents by group", number, s.max("isthmus_control_agents", "{{group}}")),
			graphOf("Bucket requests that fail or are throttled", fraction, top(s.ratio(failedRequests, requests, "{{share}}"))),
		}},
		{"Who uses it?", []panel{
			graphOf("Produced by group", bandwidth, top(s.rate(produced, "{{group}}"))),
			graphOf("Fetched by group", bandwidth, top(s.rate(fetched, "{{group}}"))),
			graphOf("Connections by group", number, top(s.sum("isthmus_wire_connections", "{{isthmus_group}}"))),
		}},
		{"Do clients wait?", []panel{
			graphOf("Time to acknowledge, 99%", seconds, s.quantile(0.99, produceLatency, "{{isthmus_group}}")),
			graphOf("Lag of active consumer groups", seconds, top(s.max(activeConsumers, "{{consumer_group}}"))).or("no consumers"),
			graphOf("Records to read, with empty consumer groups", number, top(s.max("isthmus_control_consumer_lag_records", "{{consumer_group}}"))).or("no consumers"),
		}},
		{"Does access need a decision?", []panel{
			tileOf("Requests for access", number, s.max("isthmus_control_access_requests_waiting", "")),
			tileOf("Grants that end in 14 days", number, s.max(`isthmus_control_grants_ending{days="14"}`, "")),
			tileOf("Grants that end in 3 days", number, s.max(`isthmus_control_grants_ending{days="3"}`, ""), badFrom(1)...),
			tileOf("Overdue reviews", number, s.max("isthmus_control_access_reviews_missed", ""), badFrom(1)...),
		}},
		{"What does it cost?", []panel{
			graphOf("Bucket requests by operation", perSecond, s.rate("isthmus_objstore_requests_total", "{{op}}")),
			graphOf("Bucket requests by group", perSecond, top(s.rate(requests, "{{group}}"))),
			graphOf("Bytes in buckets", size, s.max("isthmus_control_live_bytes", "records"),
				aggregate("sum", s.max("isthmus_control_garbage_bytes", "{{share}}").query, "awaiting deletion")),
		}},
	}}
}

func groupDashboard() dashboard {
	s := inGroup
	const noProduce, noFetch = "nothing produced", "nothing fetched"
	return dashboard{
		name: "group", question: "How well do the agents of one group serve their clients? Needs only the metrics of these agents.",
		variables: []variable{{"group", "isthmus_group", inCluster.of(`up{isthmus_group!=""}`)}},
		rows: []row{
			{"Now", []panel{
				tileOf("Agents", number, s.sum("up", ""), goodFrom(1)...),
				tileOf("Agents down", number, s.down(), badFrom(1)...),
				tileOf("Without control plane", number, s.sum("isthmus_agent_control_unreachable", ""), badFrom(1)...),
				tileOf("Bucket faults", number, s.sum("isthmus_agent_share_faults", ""), badFrom(1)...),
				tileOf("Produced", bandwidth, s.rate(produced, "")),
				tileOf("Fetched", bandwidth, s.rate(fetched, "")),
			}},
			{"Produce: where does the time go?", []panel{
				graphOf("Produced by agent", bandwidth, top(s.rate("isthmus_produce_batch_bytes_total", "{{instance}}"))).or(noProduce),
				s.latency("Time to acknowledge", produceLatency).or(noProduce),
				graphOf("Its parts besides the flush interval, 99%", seconds,
					s.quantile(0.99, "isthmus_produce_put_seconds_bucket", "upload"), s.quantile(0.99, "isthmus_produce_commit_seconds_bucket", "commit")).or(noProduce),
				graphOf("Batches by Kafka error code, 0 is success", perSecond, s.rate("isthmus_produce_batches_total", "{{code}}")).or(noProduce),
				graphOf("Requests waiting for memory", number, top(s.rate("isthmus_produce_blocked_seconds_sum", "{{instance}}"))).or(noProduce),
				graphOf("Average size of an object", size, s.ratio("isthmus_produce_segment_bytes_sum", "isthmus_produce_segment_bytes_count", "size")).or(noProduce),
			}},
			{"Fetch: where do the records come from?", []panel{
				graphOf("Fetched by agent", bandwidth, top(s.rate("isthmus_fetch_record_bytes_total", "{{instance}}"))).or(noFetch),
				graphOf("Bytes sent and read", bandwidth, s.rate("isthmus_fetch_record_bytes_total", "to consumers"),
					s.rate("isthmus_fetch_get_bytes_total", "from the bucket"), s.rate("isthmus_fetch_peer_read_bytes_total", "from other agents")).or(noFetch),
				s.latency("Time to read from the bucket", "isthmus_fetch_get_seconds_bucket").or(noFetch),
				graphOf("Cache size", size, s.sum("isthmus_fetch_cache_bytes", "{{class}}")).or(noFetch),
				graphOf("Errors by Kafka error code", perSecond, s.rate("isthmus_fetch_errors_total", "{{code}}")).or("none"),
				graphOf("Reads for other agents, by result", perSecond, s.rate("isthmus_fetch_peer_served_total", "{{result}}")).or("none"),
			}},
			{"Clients", []panel{
				graphOf("Connections by agent", number, top(s.sum("isthmus_wire_connections", "{{instance}}"))),
				graphOf("New connections by result", perSecond, s.rate("isthmus_wire_connections_total", "{{result}}")).or("none"),
				graphOf("Most frequent requests", perSecond, top(s.rate("isthmus_wire_requests_total", "{{api}}"))),
				graphOf("Connections held back by quotas", number, s.rate("isthmus_wire_throttled_seconds_total", "{{quota}}")).or("none"),
			}},
			{"Who is let in?", []panel{
				graphOf("Connections by listener", number, s.sum("isthmus_wire_listener_connections", "{{listener}}: {{state}}")),
				graphOf("Logins of clients", perSecond, s.rate("isthmus_wire_logins_total", "{{result}}")),
				graphOf("What ACLs deny at agents, or would in shadow mode", perSecond, s.rate("isthmus_acl_denials_total", "{{mode}}: {{resource_type}}")),
			}},
			{"Agents", append(s.resources(),
				graphOf("Members that each agent sees", number, aggregate("min", s.of("isthmus_agentgroup_members"), "fewest"), s.max("isthmus_agentgroup_members", "most")),
				graphOf("Heartbeats and other calls to the control plane, by result", perSecond, s.rate("isthmus_control_client_calls_total", "{{code}}")),
				graphOf("Memory for requests", size, top(s.sum("isthmus_wire_in_flight_bytes", "{{instance}}"))),
			)},
		},
	}
}

func shareDashboard() dashboard {
	s := inShare
	return dashboard{
		name: "share", question: "Who writes and reads a share, does its bucket work for them, and what does that cost?",
		variables: []variable{{"share", "share", inCluster.of(requests)}},
		rows: []row{
			{"Now", []panel{
				tileOf("Bucket faults", number, s.sum("isthmus_agent_share_faults", ""), badFrom(1)...),
				tileOf("Requests that fail or are throttled", fraction, s.ratio(failedRequests, requests, ""), badFrom(0.1)...),
				tileOf("Produced", bandwidth, s.rate(produced, "")),
				tileOf("Fetched", bandwidth, s.rate(fetched, "")),
				tileOf("Awaiting deletion", size, s.max("isthmus_control_garbage_bytes", "")),
			}},
			{"Who uses it?", []panel{
				graphOf("Produced by group", bandwidth, top(s.rate(produced, "{{group}}"))),
				graphOf("Fetched by group", bandwidth, top(s.rate(fetched, "{{group}}"))),
				graphOf("Time until grants end", seconds,
					aggregate("min", s.of("isthmus_control_grant_end_timestamp_seconds")+" - time()", "{{group}}: {{grant}}")).or("none within 14 days"),
			}},
			{"Does the bucket work?", []panel{
				graphOf("Requests that fail or are throttled", fraction, top(s.ratio(failedRequests, requests, "{{group}}"))),
				graphOf("Agents that can't use it", number, top(s.sum("isthmus_agent_share_faults", "{{isthmus_group}}: {{fault}}"))),
				graphOf("Requests sent twice because they were slow", perSecond, s.rate("isthmus_meter_s3_hedges_total", "{{op}}")),
				graphOf("Time until credentials expire", seconds,
					aggregate("min", "("+s.of("isthmus_iam_credentials_expiry_seconds")+" > 0) - time()", "{{isthmus_group}}: {{role}}")).or("no credentials that expire"),
			}},
			{"What does it cost?", []panel{
				graphOf("Requests by operation", perSecond, s.rate(requests, "{{op}}")),
				graphOf("Requests by group", perSecond, top(s.rate(requests, "{{group}}"))),
				graphOf("Bytes to and from the bucket", bandwidth, top(s.rate("isthmus_meter_s3_bytes_total", "{{group}}: {{op}}"))),
			}},
		},
	}
}

func controlDashboard() dashboard {
	s := inControl
	return dashboard{name: "control plane", question: "Does the control plane have a leader, does it keep up, and how large is its state?", rows: []row{
		{"Now", []panel{
			tileOf("Leaders", number, s.sum("isthmus_control_leader", ""), goodFrom(1)...),
			tileOf("Nodes down", number, s.down(), badFrom(1)...),
			tileOf("Findings", number, s.sum("isthmus_control_findings", ""), badFrom(1)...),
			tileOf("Clock frozen", number, s.max("isthmus_control_clock_frozen", ""), badFrom(1)...),
			tileOf("Agents", number, s.sum("isthmus_control_agents", "")),
			tileOf("Commits", perSecond, s.rate("isthmus_control_commits_total", "")),
		}},
		{"Is it stable?", []panel{
			graphOf("Who leads", number, s.max("isthmus_control_leader", "{{instance}}")),
			graphOf("Findings of isthmus status", number, s.max("isthmus_control_findings", "{{kind}}")),
			graphOf("Agents that went silent, and watches that fell behind", perSecond,
				s.rate("isthmus_control_sessions_expired_total", "expired sessions"), s.rate("isthmus_control_watch_resets_total", "reset watches")),
		}},
		{"Does it keep up?", []panel{
			s.latency("Time to commit a command", "isthmus_control_propose_seconds_bucket"),
			graphOf("Time to write to the disk, 99%", seconds, s.quantile(0.99, "isthmus_control_log_seconds_bucket", "{{instance}}")),
			graphOf("Time spent applying the log", fraction, s.rate("isthmus_control_apply_seconds_sum", "{{instance}}")),
			graphOf("Log entries applied", perSecond, aggregate("max", "deriv("+s.of("isthmus_control_applied_index")+"[$__rate_interval])", "{{instance}}")),
			graphOf("Log since the last snapshot", size, s.max("isthmus_control_unsnapshotted_bytes", "{{instance}}")),
			graphOf("Requests to its bucket by result", perSecond, s.rate("isthmus_objstore_requests_total", "{{result}}")),
		}},
		{"Who calls it?", []panel{
			graphOf("Most frequent calls", perSecond, top(s.rate("isthmus_control_calls_total", "{{method}}: {{code}}"))),
			graphOf("Most frequent Kafka requests", perSecond, top(s.rate("isthmus_control_tunnel_requests_total", "{{api}}: {{result}}"))).or("none"),
			graphOf("Logins of agents and operators", perSecond, s.rate("isthmus_control_logins_total", "{{method}}: {{result}}")).or("none"),
			graphOf("Logins of Kafka clients", perSecond, s.rate(`isthmus_control_client_logins_total{mechanism!=""}`, "{{result}}")),
			graphOf("What grants and ACLs deny", perSecond,
				s.rate("isthmus_control_tunnel_denied_total", "grants"), s.rate("isthmus_control_acl_denials_total", "ACLs, mode {{mode}}")),
		}},
		{"How large is its state?", []panel{
			graphOf("Index", number, s.max("isthmus_control_index_entries", "entries"), s.max("isthmus_control_segments", "objects")),
			graphOf("Topics", number, s.max("isthmus_control_topics", "topics"), s.max("isthmus_control_partitions", "partitions")),
			graphOf("Clients", number, s.max("isthmus_control_groups", "consumer groups"), s.max("isthmus_control_group_members", "their members"),
				s.max("isthmus_control_producers", "producers, per partition"), s.max("isthmus_control_open_transactions", "open transactions")),
		}},
		{"Nodes", s.resources()},
	}}
}

func jobsDashboard() dashboard {
	s := inCluster
	const idle = "no tasks"
	return dashboard{name: "jobs", question: "Do compaction, deletion and tables keep up, and are the objects sound?", rows: []row{
		{"Now", []panel{
			tileOf("Agents with the role jobs", number, aggregate("count", "rate("+s.of("isthmus_jobs_deleted_total")+"[$__rate_interval])", ""), goodFrom(1)...).or("0"),
			tileOf("Running tasks", number, s.max("isthmus_control_tasks", "")),
			tileOf("Deletion overdue by", seconds, s.max("isthmus_control_garbage_overdue_seconds", ""), badFrom(3600)...),
			tileOf("Findings of lost objects", number, s.max(`isthmus_control_findings{kind="damaged_objects"}`, ""), badFrom(1)...),
		}},
		{"Do tasks succeed?", []panel{
			graphOf("Tasks by kind and result", perSecond, s.rate("isthmus_jobs_tasks_total", "{{kind}}: {{result}}")).or(idle),
			graphOf("Time of a task, 99%", seconds, s.quantile(0.99, "isthmus_jobs_task_seconds_bucket", "{{kind}}")).or(idle),
			graphOf("Damage that compactions found", perSecond, s.rate("isthmus_jobs_damaged_total", "{{isthmus_group}}")),
		}},
		{"Does compaction keep up?", []panel{
			graphOf("Produced and compacted", bandwidth, s.rate("isthmus_control_placed_bytes_total", "produced"), s.rate("isthmus_jobs_compacted_bytes_total", "compacted")),
			graphOf("Index", number, s.max("isthmus_control_index_entries", "entries"), s.max("isthmus_control_segments", "objects")),
			graphOf("Average size of an object", size, line{s.max("isthmus_control_live_bytes", "").query + " / " + s.max("isthmus_control_segments", "").query, "size"}),
		}},
		{"Does deletion keep up?", []panel{
			graphOf("Awaiting deletion", size, top(s.max("isthmus_control_garbage_bytes", "{{share}}"))),
			graphOf("Overdue by", seconds, top(s.max("isthmus_control_garbage_overdue_seconds", "{{share}}"))),
			graphOf("Objects", perSecond, s.rate("isthmus_jobs_deleted_total", "deleted"), s.rate("isthmus_jobs_listed_total", "listed by sweeps")),
		}},
		{"Do tables keep up?", []panel{
			graphOf("Behind their topics by", seconds, top(s.max("isthmus_control_table_lag_seconds", "{{topic}}"))).or("no tables"),
			graphOf("Rows with an error", number, top(s.max("isthmus_control_table_error_records", "{{topic}}"))).or("no tables"),
			graphOf("Converted to rows", bandwidth, s.rate("isthmus_jobs_table_bytes_total", "{{isthmus_group}}")),
		}},
	}}
}
