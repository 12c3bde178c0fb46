// Package segment writes and reads segments, the objects that hold record batches. It also defines the types with which
// agents and the control plane describe them. docs/architecture/segment-format.md specifies every byte.
//
// # Guarantees
//
//   - The batches, the id and the secret alone determine a segment's bytes, so hedges are identical.
//   - Batches are copied only to encrypt them. A plain body is a list of slices: the header, the bytes from the sockets, and
//     the footer.
//   - The CRC-32C of each extent and of the whole object is derived from the CRCs of the batches, which were verified
//     on arrival. The data needn't be read again, and the store or Encrypt refuses them if a bit has flipped in memory
//     since.
//   - Readers get the bytes that were written, or an error. An intact segment of another cluster, share, incarnation,
//     session or sequence is an error too.
//   - Lengths are checked before memory is allocated. Dump and Verify need only 64 KiB plus the footer, and continue
//     after an error where they can.
//   - Manifests, answers and keys have exactly one valid encoding, which both ends check.
//
// Start reading at segment.go for the types and layout.go for the format. builder.go writes it and reader.go reads it.
// encryption.go has the keys.
package segment
