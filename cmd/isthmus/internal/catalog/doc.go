// Package catalog serves tables to query engines, by the Iceberg REST protocol. It only reads.
//
// It promises:
//
//   - Each answer about a namespace, a table or credentials follows a confirmed read of the control plane, which checks the token and the
//     grants. So a deleted grant or login is refused at the next request. Only metadata files and credentials are cached.
//   - To a group, a table without a grant doesn't exist.
//   - It stores nothing, and any number of catalogs can serve one cluster.
//   - Strangers use up only budgets of their own. A stranger is a caller whose secret or token this process hasn't seen accepted.
//   - No secret, token or URL of a request reaches the log.
//
// Metrics:
//
//	isthmus_catalog_requests_total{route,code}        requests, by HTTP status
//	isthmus_catalog_request_duration_seconds{route}   time until the answer is sent
//	isthmus_catalog_over_budget_total{budget}         refusals: address, strangers, group, connections
//	isthmus_catalog_loads_total{group}                tables that engines have loaded
//	isthmus_catalog_sessions_total{result}            requests for credentials to a cloud: ok, failed
//	isthmus_catalog_metadata_reads_total{result}      reads of metadata files from buckets: ok, failed
//	isthmus_catalog_glue_failing{group}               1 if the last update of the group's tables in Glue failed
package catalog
