// Package disk stores Raft's log, term, vote and snapshots in files in which a checksum covers every byte.
//
// # Guarantees
//
//   - When a call returns, its data is on disk, and later starts find all of it.
//   - A file with missing data or a changed byte is refused. The error is a *filesum.Damage with the file and position.
//   - A crash during a write damages nothing. The next start drops the unfinished write, which was never acknowledged.
//
// # Records
//
// Both kinds of file consist of records. All numbers are little-endian.
//
//	offset  size  field
//	     0     4  CRC-32C of the record's offset in the file (8 bytes) and of all that follows
//	     4     4  n, the length of the payload
//	     8     1  kind
//	     9     n  payload
//
// The checksum includes the offset so that a record is valid only in its own place.
//
// # log.db
//
//	offset  size  field
//	     0    16  "isthmus log 1\n", zeros
//	   512    12  mark: the end of the stored records, and the CRC-32C of the mark's offset and that end
//	  1024    12  the other mark
//	  4096        records: one start, then entries, values and cuts in the order in which they were stored
//
// A checksum can't distinguish a damaged last record from an unfinished one, but the marks can. Log writes the records,
// syncs the file, and then moves the older mark to the new end. Everything before a mark was stored and must be intact,
// while anything after it may be unfinished. The mark needs no sync of its own, because the operating system or the
// next write flushes it. After a power failure, it may be one write behind, so damage to exactly that write would go
// unnoticed.
//
// Like SQLite, this assumes that a disk that loses power changes only the bytes that it was writing.
//
// To drop the start of the log, the rest is copied to a new file while writes continue, and that file replaces the old
// one.
//
// # Snapshots
//
// A snapshot is one file, <term>-<index>-<time>.snapshot. It starts with the 16 bytes "isthmus state 1\n". Records
// follow: Raft's description of the snapshot (JSON), the state in parts of at most 256 KiB, and an end with the state's
// length.
package disk
