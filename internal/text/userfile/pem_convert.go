package userfile

import (
	"bytes"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"fmt"
	"strings"

	"github.com/isthmusdata/isthmus/internal/text/shell"
)

// Only PEM is read. Key stores would need libraries, and options for their passwords. So errors name the command that converts a file.

const (
	fromPKCS12 = " -nodes -out NEW (add -legacy if openssl says unsupported)"
	fromKey    = "openssl pkey -in FILE -out NEW"
)

// formatError is also an ErrNoCertificate, which decides the exit code.
type formatError struct{ error }

func (formatError) Is(target error) bool { return target == ErrNoCertificate }

func convert(path, format, command string) error {
	names := strings.NewReplacer("FILE", shell.Quote(path), "NEW", shell.Quote(path+".plain.pem"))
	return formatError{fmt.Errorf("%s is %s. Convert it, and name the new file: %s", path, format, names.Replace(command))}
}

// otherFormat recognizes the usual formats besides PEM. Otherwise it returns empty strings.
func otherFormat(raw []byte) (format, command string) {
	var first string // the beginning of what an ASN.1 sequence holds. Package asn1 refuses the indefinite lengths that some stores have
	if len(raw) > 8 && raw[0] == 0x30 {
		first = string(raw[min(2+max(int(raw[1])-0x80, 0), len(raw)):])
	}
	var encrypted struct {
		Cipher pkix.AlgorithmIdentifier
		Key    []byte
	}
	_, notEncrypted := asn1.Unmarshal(raw, &encrypted)
	_, notCertificate := x509.ParseCertificate(raw)
	switch {
	case bytes.HasPrefix(raw, []byte("\xfe\xed\xfe\xed")), bytes.HasPrefix(raw, []byte("\xce\xce\xce\xce")):
		return "a Java key store or trust store (JKS or JCEKS)",
			"keytool -importkeystore -srckeystore FILE -destkeystore FILE.p12 -deststoretype PKCS12 && openssl pkcs12 -in FILE.p12" + fromPKCS12
	case strings.HasPrefix(first, "\x02\x01\x03"): // version 3
		return "a key store or trust store in PKCS12", "openssl pkcs12 -in FILE" + fromPKCS12
	case strings.HasPrefix(first, "\x02\x01"), notEncrypted == nil:
		return "a key in DER", fromKey + " -inform DER"
	case notCertificate == nil:
		return "a certificate in DER", "openssl x509 -inform DER -in FILE -out NEW"
	case strings.HasPrefix(first, "\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x07\x02"): // signed data
		return "a bundle in PKCS7", "openssl pkcs7 -print_certs -inform DER -in FILE -out NEW"
	case bytes.HasPrefix(raw, []byte(pemBegin+" PKCS7")) && bytes.Count(raw, []byte(pemBegin)) == 1:
		return "a bundle in PKCS7", "openssl pkcs7 -print_certs -in FILE -out NEW"
	}
	return "", ""
}
