// Package meter counts an agent's activity for each share: object storage requests by operation and result, hedges,
// bytes, and the requests and bytes of Kafka clients. A cluster's cost is calculated from these counts.
//
// An agent has one set of counts for each share that it was granted. They start at 0 with the process and only
// increase, by atomic addition. Agents send totals to the control plane, never single requests. It stores them as lists
// in the order of Count, so new counts must be added at the end.
//
// # Metrics
//
//	isthmus_meter_s3_requests_total{group,share,op,result}  requests to the share's bucket, including hedges
//	isthmus_meter_s3_hedges_total{group,share,op}           hedges among these requests (put, get)
//	isthmus_meter_s3_bytes_total{group,share,op}            bytes of objects stored (put) and read (get)
//	isthmus_meter_kafka_requests_total{group,share,api}     client requests, counted once for each share in them
//	isthmus_meter_kafka_bytes_total{group,share,api}        bytes of record batches received and sent
//
// The labels are:
//
//	group   the agent's group
//	op      put, get, head, list, delete or multipart (each request of a multipart upload)
//	result  ok (even if the object doesn't exist), throttled (503), canceled (the slower of two hedged requests) or failed
//	api     produce or fetch
package meter
