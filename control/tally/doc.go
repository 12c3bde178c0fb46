// Package tally counts events for the audit: bytes transferred, by identity, topic and direction, and denied calls, by
// caller and reason. Take turns the counts into audit events. Rates counts the same traffic by agent and topic, to show
// operators the live load.
//
// The number of counters is limited. Beyond the limit, bytes are counted without their topic, and denied calls only in
// total. The package reads no clock and no state, except that Take looks up the names of topics.
//
// If the leader fails, only the counts of its last interval are lost. Agents report served bytes with their heartbeats
// and repeat a report after a lost answer, so fetched bytes may be counted twice but are never missed.
package tally
