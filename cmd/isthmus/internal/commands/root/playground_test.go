package root

import "testing"

// TestPlaygroundThatOthersReachNeedsABucketThatTheyReach: --listen does not work with a bucket that is a folder.
func TestPlaygroundThatOthersReachNeedsABucketThatTheyReach(t *testing.T) {
	t.Parallel()
	refusal(t, 2, []string{"playground", "--listen", "0.0.0.0:0"}, "folder on this one", "--bucket s3://")
	refusal(t, 2, []string{"playground", "--listen", "0.0.0.0:0", "--bucket", "file:///tmp/b"}, "--bucket s3://")
	refusal(t, 2, []string{"playground", "--advertise", "a.example"}, "--listen")
}
