package journal

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"

	"github.com/isthmusdata/isthmus/internal/objstore"
)

// A backup is a snapshot in a file:
//
//	16  "isthmus backup\n", 0
//	 4  length of the description, little-endian
//	 4  its CRC-32C
//	    the description, in JSON
//	    the state, which has its own checksums
const backupMagic = "isthmus backup\n\x00"

const maxAbout = 1 << 20

// WriteFile writes a backup. write writes the state.
func WriteFile(to io.Writer, a About, write func(io.Writer) error) error {
	b, err := json.Marshal(a)
	if err != nil {
		return fmt.Errorf("describe a backup: %w", err)
	}
	head := binary.LittleEndian.AppendUint32([]byte(backupMagic), uint32(len(b)))
	head = binary.LittleEndian.AppendUint32(head, crc32.Checksum(b, objstore.Castagnoli))
	if _, err := to.Write(append(head, b...)); err != nil {
		return fmt.Errorf("write a backup: %w", err)
	}
	return write(to)
}

// ReadFile reads the description of a backup. The state follows in from.
func ReadFile(from io.Reader) (*About, error) {
	head := make([]byte, len(backupMagic)+8)
	if _, err := io.ReadFull(from, head); err != nil || string(head[:len(backupMagic)]) != backupMagic {
		return nil, errors.New("this is not a backup of a control plane (isthmus control backup writes one)")
	}
	size := binary.LittleEndian.Uint32(head[len(backupMagic):])
	if size > maxAbout {
		return nil, fmt.Errorf("the backup is damaged: its description has %d bytes", size)
	}
	b := make([]byte, size)
	if _, err := io.ReadFull(from, b); err != nil {
		return nil, fmt.Errorf("the backup is damaged: %w", err)
	}
	a := &About{}
	if crc32.Checksum(b, objstore.Castagnoli) != binary.LittleEndian.Uint32(head[len(backupMagic)+4:]) {
		return nil, errors.New("the backup is damaged: the checksum of its description is wrong")
	}
	if err := json.Unmarshal(b, a); err != nil {
		return nil, fmt.Errorf("the backup is damaged: %w", err)
	}
	return a, nil
}
