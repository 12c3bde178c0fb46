package root

import "testing"

// TestPlaygroundThatOthersReachNeedsABucketThatTheyReach: --listen does not work with a bucket that is a folder.
func TestPlaygroundThatOthersReachNeedsABucketThatTheyReach(t *testing.T) {
	t.Parallel()
	refusal(t, 2, []string{"playground", "--listen", "0.0.0.0:0"}, "folder on this one", "--bucket s3://")
	refusal(t, 2, []string{"playground", "--listen", "0.0.0.0:0", "--bucket", "file:///tmp/b"}, "--bucket s3://")
	refusal(t, 2, []string{"playground", "--advertise", "a.example"}, "--listen")
}

func TestPlaygroundChecksItsAccounts(t *testing.T) {
	t.Parallel()
	refusal(t, 2, []string{"playground", "--accounts", "shop, Shop"}, "name 2 to 8 accounts")
	refusal(t, 2, []string{"playground", "--accounts", "shop,a/b"}, "--accounts", "a/b")
	refusal(t, 2, []string{"playground", "--accounts", "shop,ads", "--groups", "ads"}, "both name ads")
	refusal(t, 2, []string{"playground", "--accounts", "shop,ads", "--dir", t.TempDir()}, "leave out --dir")
}
