package segment

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"log/slog"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/isthmusdata/isthmus/internal/record/recordtest"
	"github.com/isthmusdata/isthmus/internal/topic"
)

var testSecret = Secret([]byte("abcdefghijklmnopqrstuvwxyz012345"))

func encrypted(t fataler, s *Sealed, secret Secret) []byte {
	object := make([]byte, s.Size)
	crc, err := s.Encrypt(object, &secret)
	if err != nil || crc != crc32.Checksum(object, castagnoli) {
		t.Fatalf("CRC-32C %08x: %v", crc, err)
	}
	return object
}

func rowLocation(s *Sealed, r Row, secret Secret) Location {
	l := Location{Partition: r.Partition, Records: r.Records, Object: Object{ID: s.ID}, Position: r.Position, Length: r.Length, Encryption: secret.Encryption()}
	l.Encryption = l.ForReader()
	return l
}

// opened returns the bytes of a location as a key decrypts them.
func opened(t fataler, object []byte, l *Location, key Encryption) []byte {
	b := bytes.Clone(object[l.Position:][:l.Length])
	if err := key.Apply(b, int64(l.Position)); err != nil {
		t.Fatalf("%v", err)
	}
	return b
}

func TestI20AReadKeyOpensOnlyItsTopic(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		_, s := build(t, drawAdditions(t))
		plain, object := bytes.Join(s.Body, nil), encrypted(t, &s, testSecret)
		if err := Verify(bytes.NewReader(object), int64(len(object))); err != nil {
			t.Fatal(err)
		}
		if whole, err := Decrypt(object, testSecret); err != nil || !bytes.Equal(whole, plain) {
			t.Fatalf("the secret gives other bytes: %v", err)
		}
		for _, own := range s.Manifest.Rows {
			key := rowLocation(&s, own, testSecret).Encryption
			for _, r := range s.Manifest.Rows {
				l := rowLocation(&s, r, testSecret)
				opens := bytes.Equal(opened(t, object, &l, key), plain[l.Position:][:l.Length])
				if opens != (r.Partition.Topic == own.Partition.Topic) {
					t.Fatalf("the key of %s opens %s: %t", own.Partition, r.Partition, opens)
				}
			}
			tail := s.Body[len(s.Body)-1]
			footer := Location{Position: uint32(s.Size - len(tail)), Length: uint32(len(tail) - trailerSize)}
			if bytes.Equal(opened(t, object, &footer, key), tail[:footer.Length]) || bytes.Contains(object, tail[:footer.Length]) {
				t.Fatalf("the key of %s shows the footer", own.Partition)
			}
		}
	})
}

// compactedOf returns a segment with two extents of one partition, and their locations.
func compactedOf(t fataler, secret Secret) ([]byte, []Location) {
	c := NewCompacted(testCluster, testObject.Share, compactedID, secret)
	var all []Location
	for i := range 2 {
		b := recordtest.Batch(recordtest.Options{Values: []string{"login", "jump"}, Time: 1767268800000})
		l := Location{Partition: topic.Partition{Topic: topic.ID{0x0e}}, Base: topic.Offset(2 * i), Records: 2, Epoch: 1, Length: uint32(len(b))}
		if err := c.Add(b, &l); err != nil {
			t.Fatalf("%v", err)
		}
		l.Object.ID, l.Position, l.Stamped, l.Encryption = compactedID, c.End().Position, true, secret.Encryption()
		l.Encryption = l.ForReader()
		all = append(all, l)
	}
	c.Finish()
	for i := range all {
		all[i].Size = uint32(c.Size())
	}
	return bytes.Join(c.Take(), nil), all
}

// A grant may end between two extents of one partition.
func TestI20AReadKeyOpensOnlyItsCompactedExtent(t *testing.T) {
	object, all := compactedOf(t, testSecret)
	plain, _ := compactedOf(t, Secret{})
	if whole, err := Decrypt(object, testSecret); err != nil || !bytes.Equal(whole, plain) {
		t.Fatalf("the secret gives other bytes: %v", err)
	}
	for i := range all {
		for k, l := range all {
			position, length := MarksAt(&l)
			_, marksErr := ParseMarks(opened(t, object, &Location{Position: uint32(position), Length: uint32(length)}, all[i].Encryption), &l)
			err := VerifyRange(opened(t, object, &l, all[i].Encryption), &l)
			if (err == nil) != (i == k) || (marksErr == nil) != (i == k) {
				t.Errorf("extent %d with key %d: %v; its marks: %v", k, i, err, marksErr)
			}
		}
	}
}

// TestGoldenEncrypted pins version 2, and follows the manual's description with other code.
func TestGoldenEncrypted(t *testing.T) {
	_, s := build(t, goldenAdditions())
	object := encrypted(t, &s, testSecret)
	compacted, _ := compactedOf(t, testSecret)
	for name, b := range map[string][]byte{"encrypted.seg.hex": object, "encrypted-compacted.seg.hex": compacted} {
		if string(golden(t, name, []byte(hexLines(b)))) != hexLines(b) {
			t.Errorf("the bytes of %s have changed: that takes a new version", name)
		}
	}
	checkDump(t, "encrypted.dump", object)

	r := s.Manifest.Rows[len(s.Manifest.Rows)-1]
	mac := hmac.New(sha256.New, testSecret[:])
	mac.Write(bytes.Join([][]byte{{1}, r.Partition.Topic[:], {0, 0, 0, 0}, {1}}, nil))
	block, err := aes.NewCipher(mac.Sum(nil))
	if err != nil {
		t.Fatal(err)
	}
	cipher.NewCTR(block, make([]byte, aes.BlockSize)).XORKeyStream(object, object)
	if !bytes.Equal(object[r.Position:][:r.Length], bytes.Join(s.Body, nil)[r.Position:][:r.Length]) {
		t.Error("the documented key and counter don't decrypt the last row")
	}
}

func TestEveryEncryptedByteIsGuardedWithoutAKey(t *testing.T) {
	_, s := build(t, goldenAdditions())
	compacted, _ := compactedOf(t, testSecret)
	for _, object := range [][]byte{encrypted(t, &s, testSecret), compacted} {
		for i := range object {
			object[i] ^= 3 // also turns one version into the other
			if err := Verify(bytes.NewReader(object), int64(len(object))); !errors.Is(err, ErrFormat) {
				t.Errorf("byte %d of %d is changed: %v", i, len(object), err)
			}
			object[i] ^= 3
		}
	}
}

func TestAMissingOrWrongKeyIsNoDamage(t *testing.T) {
	_, s := build(t, goldenAdditions())
	object := encrypted(t, &s, testSecret)
	_, wrong := Decrypt(object, Secret{1})
	for what, err := range map[string]error{
		"another secret": wrong, "no key": EncryptedWith(nil).Apply(object, 0), "half a key": EncryptedWith(make([]byte, 16)).Apply(object, 0),
		"the secret in place of a key": testSecret.Encryption().Apply(object, 0),
	} {
		if !errors.Is(err, ErrNoKey) || errors.Is(err, ErrFormat) {
			t.Errorf("%s: %v", what, err)
		}
	}
	if !bytes.Equal(object, encrypted(t, &s, testSecret)) {
		t.Error("the object has changed, or a hedge would send other bytes")
	}
	if testSecret.Encryption().Key() != nil {
		t.Error("a secret passes for a read key")
	}
}

func TestEncryptNoticesDamageInMemory(t *testing.T) {
	_, s := build(t, goldenAdditions())
	for _, part := range s.Body {
		part[len(part)-1] ^= 1
		if _, err := s.Encrypt(make([]byte, s.Size), &testSecret); !errors.Is(err, ErrChanged) {
			t.Errorf("a changed bit in a part of %d bytes: %v", len(part), err)
		}
		part[len(part)-1] ^= 1
	}
}

func TestSecretsAndKeysPrintNothing(t *testing.T) {
	for _, v := range []any{testSecret, &Commit{Secret: testSecret}, Location{Encryption: testSecret.Encryption()}, []Location{{Encryption: EncryptedWith(testSecret[:])}}} {
		var out strings.Builder
		fmt.Fprintf(&out, "%v %+v %#v %s %x %d %q", v, v, v, v, v, v, v)
		slog.New(slog.NewTextHandler(&out, nil)).Info("", "v", v)
		slog.New(slog.NewJSONHandler(&out, nil)).Info("", "v", v)
		if err := json.NewEncoder(&out).Encode(v); err != nil {
			t.Fatal(err)
		}
		for _, sign := range []string{"abcdefgh", "616263", "97 98 99", "97,98,99", "0x61, 0x62", "YWJjZGVm"} {
			if strings.Contains(out.String(), sign) {
				t.Errorf("%T prints %s", v, sign)
			}
		}
	}
}

func BenchmarkEncrypt(b *testing.B) {
	for _, size := range []int{100, 1 << 10, 16 << 10, 1 << 20} {
		b.Run(fmt.Sprint(size), func(b *testing.B) {
			var adds []addition
			for i := range max(4, min(4000, 4<<20/size)) {
				adds = append(adds, addition{topic.Partition{Index: int32(i)}, recordtest.Batch(recordtest.Options{Records: 1, Size: size, Seed: uint64(i)})})
			}
			_, s := build(b, adds)
			dst := make([]byte, s.Size)
			b.SetBytes(int64(s.Size))
			for b.Loop() {
				if _, err := s.Encrypt(dst, &testSecret); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
