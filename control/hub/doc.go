// Package hub delivers applied changes to watches.
//
// # Guarantees
//
//   - A watch misses no event and gets none twice. It joins and reads its partition's end offsets under the same lock
//     under which commands publish their events. Subscribing first and removing duplicates would not work, because
//     nobody would know which events the read included.
//   - A slow watch never delays the leader. If its queue fills up, the content is replaced by one event per partition
//     with the current end offsets, and the reader requests a plan for the records in between.
//   - A watch holds at most its limit of events and locations, plus one event per partition (I10).
//
// The hub waits for no watch and uses no clock. Package server sends a watch's events to a stream, and the simulation reads
// them directly.
package hub
