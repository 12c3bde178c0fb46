package segment

import (
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"hash/crc32"
	"strconv"
	"strings"
)

// MaxName is the longest name of a cluster, share or group, in bytes.
const MaxName = 63

// ErrKey is the error for every key that Key can't return.
var ErrKey = errors.New("not a segment key")

// CheckName reports why name can't be the name of a cluster, share or group. what says which of them it is. Names are
// parts of keys and of IAM policies, where *, ?, / and $ have a meaning.
func CheckName(what, name string) error {
	if name == "" {
		return fmt.Errorf("%s name is empty", what)
	}
	if len(name) > MaxName {
		return fmt.Errorf("%s name %.20q… has %d bytes, at most %d", what, name, len(name), MaxName)
	}
	if !alphanumeric(name[0]) {
		return fmt.Errorf("%s name %q does not begin with a letter or digit", what, name)
	}
	for i := range len(name) {
		if !safe(name[i]) {
			return fmt.Errorf("%s name %q: only letters, digits, '.', '_' and '-' are allowed", what, name)
		}
	}
	return nil
}

func alphanumeric(c byte) bool {
	return ('a' <= c && c <= 'z') || ('A' <= c && c <= 'Z') || ('0' <= c && c <= '9')
}

func safe(c byte) bool { return alphanumeric(c) || c == '.' || c == '_' || c == '-' }

// Key returns the key of an object:
//
//	<cluster>/data/<share>/<group>/<hash>/<incarnation>-<session>-<sequence>-<nonce>
//
// The hash has two hexadecimal digits and covers everything after it. Object stores distribute load by key prefix.
// What follows the hash counts up, so without it all writers of a group would use the newest prefix. 256 prefixes with
// 3,500 PUT/s each are more than a group needs, and few enough to list a whole share. The hash covers the nonce, so a
// hedge probably uses another prefix than the first upload.
//
// Key escapes a name that CheckName refuses, so that it can't point outside of its folder. ParseKey refuses such keys.
func Key(cluster string, o Object) string {
	return fmt.Sprintf("%s%02x/%s-%x", GroupPrefix(cluster, o.Share, o.Group), keyHash(o), o.ID, o.Nonce[:])
}

// SharePrefix is the prefix of all objects of a share. IAM policies limit readers to it.
func SharePrefix(cluster, share string) string {
	return escape(cluster) + "/data/" + escape(share) + "/"
}

// GroupPrefix is the prefix of all objects that a group writes in a share. IAM policies limit writers to it.
func GroupPrefix(cluster, share, group string) string {
	return SharePrefix(cluster, share) + escape(group) + "/"
}

// MarkerKey is the key of the object that says which cluster the objects of a share belong to. It comes before all other
// keys of the share, because the name of a group begins with a letter or digit.
func MarkerKey(cluster, share string) string { return SharePrefix(cluster, share) + ".owner" }

// MetaKey is the key of an object of the control plane: <cluster>/meta/<name>.
func MetaKey(cluster, name string) string { return escape(cluster) + "/meta/" + name }

func keyHash(o Object) byte {
	b := binary.BigEndian.AppendUint32(nil, o.ID.Incarnation)
	b = binary.BigEndian.AppendUint64(b, o.ID.Session)
	b = binary.BigEndian.AppendUint64(b, o.ID.Sequence)
	b = append(b, o.Nonce[:]...)
	return byte(crc32.Checksum(b, castagnoli))
}

func escape(name string) string {
	if CheckName("", name) == nil {
		return name
	}
	var b strings.Builder
	for i := range len(name) {
		if c := name[i]; alphanumeric(c) || (i > 0 && safe(c)) {
			b.WriteByte(c)
		} else {
			fmt.Fprintf(&b, "%%%02X", c)
		}
	}
	if b.Len() == 0 {
		return "%"
	}
	return b.String()
}

// ParseKey decodes a key of the cluster. It accepts only what Key returns. So an object has exactly one key, and a
// cleanup can't mistake one object for another.
func ParseKey(cluster, key string) (Object, error) {
	const longest = 4*MaxName + 128
	if len(key) > longest {
		return Object{}, fmt.Errorf("%w: %d bytes", ErrKey, len(key))
	}
	refuse := func() (Object, error) { return Object{}, fmt.Errorf("%w: %q", ErrKey, key) }
	parts := strings.Split(key, "/")
	if len(parts) != 6 || parts[0] != cluster || parts[1] != "data" {
		return refuse()
	}
	fields := strings.Split(parts[5], "-")
	if len(fields) != 4 {
		return refuse()
	}
	o := Object{Share: parts[2], Group: parts[3]}
	incarnation, err1 := strconv.ParseUint(fields[0], 10, 32)
	session, err2 := strconv.ParseUint(fields[1], 10, 64)
	sequence, err3 := strconv.ParseUint(fields[2], 10, 64)
	nonce, err4 := hex.DecodeString(fields[3])
	if errors.Join(err1, err2, err3, err4) != nil || len(nonce) != len(o.Nonce) {
		return refuse()
	}
	o.ID = ID{Incarnation: uint32(incarnation), Session: session, Sequence: sequence}
	copy(o.Nonce[:], nonce)
	for _, name := range []string{cluster, o.Share, o.Group} {
		if CheckName("", name) != nil {
			return refuse()
		}
	}
	if Key(cluster, o) != key {
		return refuse()
	}
	return o, nil
}
