// Package records writes lines to a topic, and prints the records of topics, with any Kafka-compatible cluster.
//
// There are three kinds of formats, for both directions:
//
//	text       one record per line: its value, or its key, a separator and its value
//	json       one JSON object for each record. It holds the whole record, including binary and null keys and values, so that
//	           records printed as JSON can be written again unchanged
//	template   a franz-go layout with fields such as %k and %v, as in rpk
package records
