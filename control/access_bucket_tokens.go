package control

import (
	"fmt"

	"github.com/isthmusdata/isthmus/internal/kafka"
)

// allowBucketToken checks whether the caller may have a token for the bucket of a share: it needs the token's role, and its group a
// grant for that role, at least for some topic of the share. An operator has no role.
func (s *State) allowBucketToken(pr *principal, what Call) Decision {
	switch {
	case what.Role != RoleProduce && what.Role != RoleFetch && what.Role != RoleJobs:
		return deny(kafka.InvalidRequest, fmt.Sprintf("a token for a bucket is for produce, fetch or jobs, not for %.32q", what.Role))
	case what.Share == "":
		return deny(kafka.InvalidRequest, "a token for a bucket is for one share, which the call doesn't name")
	case !validName(what.Share): // so no answer or log line repeats a long text of the caller
		return deny(kafka.InvalidRequest, fmt.Sprintf("a token for a bucket is for one share, and %.80q is not the name of one", what.Share))
	}
	return s.allowData(pr, what, what.Role, what.Role)
}

// BucketOf returns the bucket of a share, and those of all other shares.
func (s *State) BucketOf(name string) (bucket string, others []string) {
	s.shares.Scan(func(other string, sh share) bool {
		if other == name {
			bucket = sh.pb.GetBucket()
		} else {
			others = append(others, sh.pb.GetBucket())
		}
		return true
	})
	return bucket, others
}
