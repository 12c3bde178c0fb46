// Package scram computes and parses SCRAM (RFC 5802) as Apache Kafka does it.
//
// Like Kafka, it doesn't normalize names and passwords (SASLprep), binds no channel, and hashes a password as its UTF-8 bytes. The
// server's side keeps no state: its caller carries the first two messages to the last step. That is why no library serves here.
// Nothing reads a clock or draws random numbers.
package scram
