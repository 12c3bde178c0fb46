package demo

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/internal/segment"
)

// unreadable is the size of an object that the thief has fetched, and in which it could read only its own topic.
type unreadable int

func (size unreadable) Error() string {
	return fmt.Sprintf("got all %d bytes, but its key opens only the levels", int(size))
}

// readSignups fetches an object that has levels, which analytics may read, and a sign-up. It looks for the email address in the stored
// bytes, and in what the key for the levels makes of them.
func (t *thief) readSignups(ctx context.Context) error {
	agent, _ := t.cluster.Session(analytics.name)
	if agent == nil {
		return errNoAgent
	}
	levels, err := t.newest(ctx, agent, levelTopic)
	if err != nil {
		return err
	}
	signups, err := t.newest(ctx, t.accounts.operator, signupTopic) // only to choose an object that has something to steal
	if err != nil {
		return fmt.Errorf("look for sign-ups: %v", err) //nolint:errorlint // judge must not take it for a denial of the thief
	}
	at := slices.IndexFunc(levels, func(l segment.Location) bool {
		return slices.ContainsFunc(signups, func(s segment.Location) bool { return s.Object == l.Object })
	})
	if at < 0 {
		return errors.New("no recent object has both topics")
	}
	out, err := t.players.GetObject(ctx, &s3.GetObjectInput{Bucket: aws.String(bucketName), Key: aws.String(segment.Key(clusterName, levels[at].Object))},
		func(o *s3.Options) { o.DisableLogOutputChecksumValidationSkipped = true })
	if err != nil {
		return err
	}
	stored, err := io.ReadAll(out.Body)
	if err = errors.Join(err, out.Body.Close()); err != nil {
		return err
	}
	decrypted := slices.Clone(stored)
	if err := levels[at].Encryption.Apply(decrypted, 0); err != nil {
		return err
	}
	switch address := []byte("@example.com"); {
	case bytes.Contains(stored, address), bytes.Contains(decrypted, address):
		return nil
	case !bytes.Contains(decrypted, []byte(`"level":`)):
		return errors.New("the key doesn't even open the levels")
	}
	return unreadable(len(stored))
}

// newest returns the locations of a topic's last few records.
func (t *thief) newest(ctx context.Context, as *client.Client, name string) ([]segment.Location, error) {
	const few = 5
	plan, err := t.planFrom(ctx, as, name, 0)
	if err == nil {
		plan, err = t.planFrom(ctx, as, name, max(plan.LogStart, plan.HighWatermark-few))
	}
	return plan.Locations, err
}
