package invite

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"hash/crc32"
	"strings"
	"unicode"

	"github.com/isthmusdata/isthmus/internal/segment"
	"github.com/isthmusdata/isthmus/internal/text/units"
	"github.com/isthmusdata/isthmus/internal/text/userfile"
)

// A code is isthmusinvite1.BODY.CHECKSUM. The body is JSON in base64 for URLs, and the checksum is 8 hexadecimal digits of its CRC-32. The
// prefix lets tools find leaked codes. The checksum tells a damaged code from an unknown invitation, and marks its end.
const (
	prefix       = "isthmusinvite"
	lineVersion  = "1"
	checksumSize = 8
	secretSize   = 16
	maxAddresses = 32
	// MaxText is the longest text in which Parse looks for a code.
	MaxText = 64 << 10
)

// Code is what an invited account needs to find the control plane and its invitation.
type Code struct {
	Addresses []string `json:"c"`
	Pin       string   `json:"p,omitempty"` // empty: Authority, or else the system's authorities, sign the certificate
	Authority string   `json:"a,omitempty"` // PEM
	Secret    []byte   `json:"s"`
	Region    string   `json:"r,omitempty"` // of the bucket, for an account of AWS; empty: not known
	Plays     string   `json:"g,omitempty"` // the invited account's name, if it is one of a playground
	Server    *Server  `json:"v,omitempty"` // nil: the code invites an account
}

// String returns the code without the command. It contains the secret.
func (l Code) String() string {
	raw, err := json.Marshal(l)
	if err != nil {
		panic(err) // it has only strings and bytes
	}
	return fmt.Sprintf("%s%s.%s.%08x", prefix, lineVersion, base64.RawURLEncoding.EncodeToString(raw), crc32.ChecksumIEEE(raw))
}

var (
	// ErrCut means that the end of a code is missing.
	ErrCut     = errors.New("the invitation is cut off: it ends with a dot and 8 letters or digits (if it was wrapped, run isthmus join without it, and paste it then)")
	errDamaged = errors.New("the invitation is damaged: copy it again, or ask for it as a file and run isthmus join - < FILE")
)

// Parse finds a code in a text, as chat and mail programs leave it: wrapped, quoted, or with other words around it. Its errors never
// contain the text.
func Parse(text []byte) (Code, error) {
	if len(text) > MaxText {
		return Code{}, fmt.Errorf("the text has %d bytes, which is too much for an invitation: give only the code, which begins with %s", len(text), prefix)
	}
	text, err := userfile.Text(text)
	if err != nil {
		return Code{}, fmt.Errorf("read the invitation: %w", err)
	}
	tidy := strings.Map(keep, strings.NewReplacer("&gt;", "", "<br>", "", "<wbr>", "").Replace(string(text)))
	at := strings.Index(strings.ToLower(tidy), prefix)
	switch {
	case at >= 0:
	case tidy == "":
		return Code{}, errors.New("the input is empty: give the invitation code, as in isthmus join < invitation.txt")
	case strings.Contains(tidy, "isthmusnode1."):
		return Code{}, errors.New("this is the token of a control node, which takes it as --join")
	default:
		return Code{}, fmt.Errorf("this is not an invitation, or its beginning is missing: one begins with %s%s. To read a file, write isthmus join < FILE", prefix, lineVersion)
	}
	version, rest, _ := strings.Cut(tidy[at+len(prefix):], ".")
	body, sum, _ := strings.Cut(rest, ".")
	switch {
	case version != lineVersion && version != "" && strings.Trim(version, "0123456789") == "":
		return Code{}, errors.New("a newer version of isthmus has made this invitation: upgrade this one")
	case len(sum) < checksumSize || strings.Contains(sum[:checksumSize], "."): // chat programs write … or ... for what they cut
		return Code{}, ErrCut
	}
	raw, err := base64.RawURLEncoding.DecodeString(body)
	if err != nil || !strings.EqualFold(sum[:checksumSize], fmt.Sprintf("%08x", crc32.ChecksumIEEE(raw))) {
		return Code{}, errDamaged
	}
	var l Code
	if err := json.NewDecoder(bytes.NewReader(raw)).Decode(&l); err != nil || len(l.Secret) != secretSize {
		return Code{}, errDamaged
	}
	if l.Plays != "" && segment.CheckName("account", l.Plays) != nil { // a message shows it in a command
		return Code{}, errDamaged
	}
	return l, l.Check()
}

// keep drops what can't be in a code: spaces and line ends, marks of quotation and formatting, and invisible characters.
func keep(r rune) rune {
	switch {
	case r == '.' || r == '-' || r == '_' || (r < unicode.MaxASCII && (unicode.IsLetter(r) || unicode.IsDigit(r))):
		return r
	case unicode.Is(unicode.Pd, r): // editors replace hyphens by dashes
		return '-'
	}
	return -1
}

// Check reports faults of the addresses.
func (l Code) Check() error {
	all := l.Addresses
	if len(all) == 0 || len(all) > maxAddresses {
		return fmt.Errorf("an invitation has 1 to %d addresses of the control plane, not %d: name one with --address", maxAddresses, len(all))
	}
	for _, address := range all {
		if _, _, err := units.SplitAddress(address); err != nil {
			return fmt.Errorf("the address of the control plane: %w", err)
		}
	}
	return nil
}

// Certificates returns the certificates in a PEM text, and nothing else of it.
func Certificates(text []byte) (all string) {
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == "CERTIFICATE" {
			all += string(pem.EncodeToMemory(block))
		}
	}
	return all
}
