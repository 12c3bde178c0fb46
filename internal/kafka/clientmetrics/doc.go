// Package clientmetrics receives the metrics that Kafka's clients push (KIP-714), and adds them up for Prometheus.
//
// # Guarantees
//
//   - A client sends nothing until a subscription of its agent's group matches it.
//   - Clients choose only the values of the labels name and software. Their length, their characters and the number of series are
//     limited. The attributes of data points, such as topics, are added up.
//   - An agent decodes one push at a time, of at most MaxBytes after decompression.
//   - A gauge counts until its client disconnects, or has missed three pushes.
//
// # Metrics
//
//	isthmus_client_counter_total{name,software}   the sum of a counter over all clients
//	isthmus_client_gauge_sum{name,software}       the sum of the latest values of a gauge
//	isthmus_client_gauge_values{name,software}    how many values that sum has
//	isthmus_client_pushes_total{result}           pushes: ok, or refused
//	isthmus_client_dropped_total{reason}          pushed metrics that were left out: invalid, or limit
package clientmetrics
