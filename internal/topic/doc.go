// Package topic defines the types for topics, partitions, offsets and topic configs that all packages share. It also
// validates names (CheckName) and configs (ParseConfig) by the rules of Apache Kafka 4.
//
// # Terms
//
//	ID        identifies a topic forever. A new topic with the same name gets another one
//	Offset    counts records from 0
//	override  a config that is set on one topic
//
// Each config is either honoured, accepted or refused, as listed in config_table.go. An accepted config is validated,
// stored and described, but has no effect.
package topic
