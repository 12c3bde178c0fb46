// Package record reads Kafka's record batches (magic 2) without copying them.
//
// It checks sizes before it allocates memory, never panics on invalid bytes, and changes a batch only in functions
// whose names say so. The methods of Batch return the fields of the header. Verify checks the header, and a Checker
// checks the records. It decompresses them piece by piece, in reused memory.
//
// A batch has this layout, with big-endian numbers:
//
//	at  size  field
//	 0   8    base offset            not covered by the CRC; stamped when fetched
//	 8   4    length                 bytes after this field
//	12   4    partition leader epoch not covered by the CRC; stamped when fetched
//	16   1    magic                  2
//	17   4    CRC-32C                of everything from the attributes on
//	21   2    attributes             bits 0-2 codec, 3 LogAppendTime, 4 transactional, 5 control
//	23   4    last offset delta
//	27   8    first timestamp        Unix milliseconds
//	35   8    maximum timestamp      Unix milliseconds
//	43   8    producer id            -1: none
//	51   2    producer epoch
//	53   4    first sequence
//	57   4    number of records
//	61   …    records, compressed as one block by the codec
//
// # Terms
//
//	frame  the bytes that a client sends for one partition, with one or more batches
//	split  to take the first batch off a frame
//	stamp  to write the fields that only the broker knows
package record
