package place

import "testing"

func TestSharesFollowTheirBucketHoweverItIsSpelled(t *testing.T) {
	const eu, us = "s3://acme-eu/p?region=eu-west-1", "s3://acme-us/p?region=us-east-1"
	for _, c := range [][4]string{ // the share, the old and the new bucket, and where the share goes
		{eu, eu, us, us},
		{"S3://acme-eu/p/", eu, us, us},
		{"s3://acme-eu/p?endpoint=https://s3.eu-west-1.amazonaws.com/&timeout=5s", eu, us, us},
		{"s3://acme-eu/p/q", eu, us, "s3://acme-us/p/q?region=us-east-1"},
		{"s3://acme-eu/pq", eu, us, "s3://acme-us/pq?region=us-east-1"},
		{"s3://acme-eu", eu, us, "s3://acme-us?region=us-east-1"},
		{"s3://acme-eu/p/q", eu, "gs://acme", "gs://acme/q"},
		{"s3://acme-eu/p?endpoint=https://Ceph:443/", "s3://acme-eu/p?endpoint=https://ceph", us, us},
		{"s3://acme-eu/p?endpoint=https://ceph", eu, us, ""},
		{"s3://acme-eu/p?endpoint=https://bucket.vpce-1a-2b.s3.eu-west-1.vpce.amazonaws.com", eu, us, us},
		{"s3://acme-eu/p?endpoint=https://s3-gate-1.eu-west-1.elb.amazonaws.com", eu, us, ""},
		{"s3://acme-eu/p?endpoint=https://storage.googleapis.com", eu, us, ""},
		{"gs://acme?endpoint=https://storage.googleapis.com", "gs://acme", us, us},
		{"azblob://data?account=acme&endpoint=https://acme.blob.core.windows.net", "azblob://data?account=acme", us, us},
		{"azblob://data?endpoint=https://other.blob.core.windows.net", "azblob://data?endpoint=https://acme.blob.core.windows.net", us, ""},
		{"s3://acme-eu2/p", eu, us, ""},
		{"s3://acme-eu/p", eu, eu, ""},
		{"s3://acme-eu/q", eu, "s3://acme-eu/r", ""},
		{"s3://acme-eu/p/v2", eu, "s3://acme-eu/p/v2", ""},
		{eu, eu, "s3://acme-eu", "s3://acme-eu"},
		{"azblob://data?account=other", "azblob://data?account=acme", us, ""},
		{"file:///a/../old//x/", "file:///old", "file:///new", "file:///new/x"},
		{"file:///older", "file:///old", "file:///new", ""},
		{"file:///older", "file:///old", us, ""},
	} {
		if got := Follow(c[0], c[1], c[2]); got != c[3] {
			t.Errorf("%q goes to %q", c, got)
		}
	}
}

func TestFoldersShareABucketOnlyIfOneHasTheOther(t *testing.T) {
	for _, c := range []struct {
		a, b string
		same bool
	}{
		{"s3://acme/p", "S3://acme/q?region=us-east-1", true},
		{"s3://acme", "s3://acme?endpoint=https://ceph", false},
		{"s3://acme", "gs://acme", false},
		{"file:///a", "file:///a/b", true},
		{"file:///a", "file:///ab", false},
	} {
		if Of(c.a).SameBucket(Of(c.b)) != c.same || Of(c.b).SameBucket(Of(c.a)) != c.same {
			t.Errorf("%+v", c)
		}
	}
}
