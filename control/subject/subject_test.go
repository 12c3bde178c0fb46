package subject

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"testing"
)

func TestSubjectsAreWrittenAsInKafka(t *testing.T) {
	attribute := func(value string, id ...int) pkix.AttributeTypeAndValue {
		return pkix.AttributeTypeAndValue{Type: id, Value: value}
	}
	raw, err := asn1.Marshal(pkix.RDNSequence{
		{attribute("#a+b ", 2, 5, 4, 3)}, {attribute("com", 0, 9, 2342, 19200300, 100, 1, 25)}, {attribute("a", 1, 2, 840, 113549, 1, 9, 1)}, {attribute("Müller", 2, 5, 4, 10)},
	})
	const want = `O=Müller,1.2.840.113549.1.9.1=#130161,DC=com,CN=\#a\+b\ `
	if got := Of(&x509.Certificate{RawSubject: raw}); got != want || err != nil {
		t.Errorf("%s, %v, want %s", got, err, want)
	}
}
