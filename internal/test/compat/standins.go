package compat

import (
	"io"
	"net/http"
	"net/http/httptest"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"
)

// standIns are an S3 and an STS on loopback, for the commands that call AWS. The S3 allows everything.
type standIns struct{ s3, sts *httptest.Server }

func startStandIns() (*standIns, error) {
	backend := s3mem.New()
	if err := backend.CreateBucket("bucket"); err != nil {
		return nil, err
	}
	identity := func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/xml")
		// The write fails only if the client has disconnected.
		_, _ = io.WriteString(w, `<GetCallerIdentityResponse><GetCallerIdentityResult><Arn>arn:aws:sts::111111111111:assumed-role/a/b</Arn>`+
			`<UserId>AROA:b</UserId><Account>111111111111</Account></GetCallerIdentityResult></GetCallerIdentityResponse>`)
	}
	return &standIns{
		s3:  httptest.NewServer(gofakes3.New(backend, gofakes3.WithLogger(gofakes3.DiscardLog())).Server()),
		sts: httptest.NewServer(http.HandlerFunc(identity)),
	}, nil
}

func (s *standIns) close() {
	s.s3.Close()
	s.sts.Close()
}

// credentials returns variables with credentials that are valid nowhere.
func (s *standIns) credentials() []string {
	return []string{"AWS_ACCESS_KEY_ID=nobody", "AWS_SECRET_ACCESS_KEY=nothing", "AWS_REGION=eu-west-1", "AWS_CONFIG_FILE=/dev/null", "AWS_SHARED_CREDENTIALS_FILE=/dev/null"}
}
