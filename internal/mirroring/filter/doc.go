// Package filter decides which records of a source reach a mirror, and which of their parts (I17). It has no clock and does no I/O.
//
// # Guarantees
//
//   - Only what is named passes. Output is written anew from the named parts, never made by removing the others.
//   - A record that could be read in two ways, or that has another type than a path expects, is unreadable. Nothing of it passes, except
//     that a compacted mirror which has its key gets a tombstone.
//   - A delete shows a key only if the mirror has it, or if conditions on the key alone choose the records.
//   - The reason for an unreadable record names paths of the filter, and nothing of the record.
//
// # Terms
//
//	rules   a parsed mirrorpb.Filter
//	part    the key, a header, or a field of the value
//	filter  rules with what they need to run for one mirror
//	reader  parses one record at a time, once for all filters
package filter
