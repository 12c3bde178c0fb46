// Package monitoring generates the Grafana dashboards and the Prometheus alerts in charts/isthmus/monitoring. Run make monitoring
// after a change. It also generates docs/reference/metrics.md, which make reference writes.
//
// The definitions of the metrics come from a real control node and a real agent. Generation fails if a query names a metric or a label
// that they don't register, or treats a counter as a gauge. A panel's description is the help of its metrics.
//
// Prometheus adds two labels to each target, because a process that is down can't tell what it is:
//
//	isthmus_cluster  the cluster's name
//	isthmus_group    the agent's group; absent for a control node
//
// Each alert has a fault in faults.go, from which UnitTests makes the input of promtool test rules.
package monitoring
