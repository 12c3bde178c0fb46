package table

import (
	"strings"
	"testing"
	"time"
)

func TestColumnsAsPeopleTypeThem(t *testing.T) {
	for text, want := range map[string]Column{
		"price=double": {Source: "price", Type: "double"}, "Price= BIGINT\r": {Source: "Price", Type: "long"}, "a=b=text": {Source: "a=b", Type: "string"},
		"sum=Decimal(10,2)": {Source: "sum", Type: "decimal(10, 2)"}, "sum=numeric( 38 )": {Source: "sum", Type: "decimal(38, 0)"},
	} {
		if got, err := ParseColumn(text); err != nil || got != want {
			t.Errorf("%q: %+v, %v", text, got, err)
		}
	}
	for text, want := range map[string]string{"price": "FIELD=TYPE", "=long": "FIELD=TYPE", "a=money": "no type", "a=decimal(39,0)": "38 digits", "a=decimal(2,3)": "no type"} {
		if _, err := ParseColumn(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func TestSettingsAsPeopleTypeThem(t *testing.T) {
	for text, want := range map[string]string{" JSON\n": JSON, "Avro": Registry, "raw": Raw, "protobuf": Registry, "thrift": "", "": ""} {
		if got, err := ParseFormat(text); got != want || (err != nil) != (want == "") {
			t.Errorf("format %q: %q, %v", text, got, err)
		}
	}
	for text, want := range map[string]time.Duration{"90d": 90 * 24 * time.Hour, "Forever": Forever, "-1": Forever, "topic": 0} {
		if got, err := ParseRetention(text); got != want || err != nil {
			t.Errorf("retention %q: %v, %v", text, got, err)
		}
	}
	for _, text := range []string{"-5m", "90", "long"} {
		if got, err := ParseRetention(text); err == nil {
			t.Errorf("retention %q: %v", text, got)
		}
	}
}

func TestLocations(t *testing.T) {
	for bucket, want := range map[string]string{
		"s3://b/p/?region=eu-west-1": "s3://b/p/c/tables/s", "gs://b": "gs://b/c/tables/s", "file:///tmp/b/": "file:///tmp/b/c/tables/s",
		"azblob://box/p?account=acme": "abfss://box@acme.dfs.core.windows.net/p/c/tables/s", "azblob://box": "",
	} {
		if got, err := Location(bucket, SharePrefix("c", "s")); got != want || (err != nil) != (want == "") {
			t.Errorf("%s: %q, %v", bucket, got, err)
		}
	}
}
