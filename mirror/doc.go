// Package mirror is the role that copies topics to their mirrors, from Kafka or from another share. It only reads a source, and keeps
// no state. The control plane has each partition's position, the next offset to copy, and places only rows that begin there (I16).
// docs/architecture/mirror-agents.md explains how it works.
//
// Metrics:
//
//	isthmus_mirror_read_bytes_total     bytes fetched from sources
//	isthmus_mirror_copied_bytes_total   bytes of rows that were placed
//	isthmus_mirror_refused_rows_total   rows that were refused, or whose outcome is unknown
//	isthmus_mirror_buffered_bytes       bytes that were read and are not placed yet
//	isthmus_mirror_assigned_partitions  partitions of mirrors that this agent copies or watches
package mirror
