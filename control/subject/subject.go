// Package subject writes the subject of a client's certificate as the name of a user.
package subject

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/hex"
	"slices"
	"strings"
)

// keywords are the attributes that RFC 2253 names.
var keywords = map[string]string{
	"2.5.4.3": "CN", "2.5.4.6": "C", "2.5.4.7": "L", "2.5.4.8": "ST", "2.5.4.9": "STREET", "2.5.4.10": "O", "2.5.4.11": "OU",
	"0.9.2342.19200300.100.1.25": "DC", "0.9.2342.19200300.100.1.1": "UID",
}

// attributeSET is one part of a name. Package asn1 reads it as a set because of how its name ends.
type attributeSET []struct {
	Type  asn1.ObjectIdentifier
	Value asn1.RawValue
}

// Of writes a certificate's subject as Kafka does, so that ACLs and mapping rules carry over: by RFC 2253, in the reverse of the
// certificate's order. pkix.Name would sort the attributes, and names others.
func Of(c *x509.Certificate) string {
	var sets []attributeSET
	if _, err := asn1.Unmarshal(c.RawSubject, &sets); err != nil {
		return ""
	}
	var parts []string
	for _, set := range slices.Backward(sets) {
		var attributes []string
		for _, a := range set {
			var text string
			keyword := keywords[a.Type.String()]
			if _, err := asn1.Unmarshal(a.Value.FullBytes, &text); err == nil && keyword != "" {
				attributes = append(attributes, keyword+"="+escaped(text))
				continue
			}
			if keyword == "" {
				keyword = a.Type.String()
			}
			attributes = append(attributes, keyword+"=#"+hex.EncodeToString(a.Value.FullBytes))
		}
		parts = append(parts, strings.Join(attributes, "+"))
	}
	return strings.Join(parts, ",")
}

// escaped escapes a value. Java also escapes = and every #, so no value can look like a further attribute to a pattern.
func escaped(value string) string {
	text := strings.TrimPrefix(pkix.Name{CommonName: value}.String(), "CN=")
	if value != "" && value[0] == '#' {
		text = text[1:]
	}
	return strings.NewReplacer("=", `\=`, "#", `\#`).Replace(text)
}
