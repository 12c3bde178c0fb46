package access

import "testing"

func TestWhichBucketsTheSameCredentialsOpen(t *testing.T) {
	for _, c := range []struct {
		a, b string
		want bool
	}{
		{"s3://acme/one?region=eu-west-1", "s3://acme/two?endpoint=https://s3.example", true},
		{"s3://acme", "s3://acme-eu", false},
		{"s3://acme", "gs://acme", false},
		{"azblob://stream?account=one", "azblob://stream/x?account=one", true},
		{"azblob://stream?account=one", "azblob://stream?account=two", false},
		{"file:///srv/bucket", "file:///srv/bucket/orders/", true},
		{"file:///srv/bucket", "file:///srv/bucket-2", false},
		{"mem://", "mem://", false},
	} {
		if sameCredentialsOpen(c.a, c.b) != c.want || sameCredentialsOpen(c.b, c.a) != c.want {
			t.Errorf("%s and %s: want %t", c.a, c.b, c.want)
		}
	}
}
