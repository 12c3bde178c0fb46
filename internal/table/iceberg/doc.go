// Package iceberg writes and reads Apache Iceberg tables, in format version 2, whose rows are the records of a topic.
//
// It only creates files, under names that nobody else can choose. Commit returns the name of a new metadata file, and the files that
// it no longer refers to. The caller decides whether that name becomes the table's pointer, and deletes files afterwards. So a commit
// that is never accepted changes nothing for readers.
//
//	data/ID.parquet                   rows of one day, or of any days if the file has no partition
//	metadata/ID-m.avro                a manifest: data files
//	metadata/snap-ID.avro             a manifest list: the manifests of a snapshot
//	metadata/NNNNN-ID.metadata.json   the schema and the snapshots
//
// Every commit makes one snapshot, whose sequence number is NNNNN. The history is linear, and a removed file never returns. So the
// snapshots that have a file are consecutive, and the oldest snapshot can be expired by comparing it with the next.
//
// Manifests have one field that Iceberg doesn't define, and that engines ignore: which offsets of which partitions a file has.
package iceberg
