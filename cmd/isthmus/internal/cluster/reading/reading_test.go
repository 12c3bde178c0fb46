package reading

import (
	"context"
	"errors"
	"slices"
	"testing"

	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/controlpb"
)

// plane has one share, and records its calls.
type plane struct {
	Source
	calls   []string
	refusal error // of mirrors and files
}

func (p *plane) AccessConfig(context.Context) (client.AccessConfig, error) {
	p.calls = append(p.calls, "config")
	return client.AccessConfig{Shares: []client.Share{{Name: "shop"}}}, nil
}

func (p *plane) ListMirrors(context.Context, string) (*controlpb.ListMirrorsResponse, error) {
	p.calls = append(p.calls, "mirrors")
	return &controlpb.ListMirrorsResponse{}, p.refusal
}

func (p *plane) FileFacts(context.Context) (*controlpb.FileFactsResponse, error) {
	p.calls = append(p.calls, "files")
	return &controlpb.FileFactsResponse{}, p.refusal
}

func TestAPartIsReadOnceUntilItIsForgotten(t *testing.T) {
	p := &plane{}
	c, err := Of(t.Context(), p, Mirrors, Reach, AccessConfig, Files, Terraform)
	if err != nil || len(c.Reach.Shares) != 1 {
		t.Fatalf("the shares are %v: %v", c.Reach.Shares, err)
	}
	c.Forget(AccessConfig | Reach)
	if err := c.Need(t.Context(), Reach, Files); err != nil {
		t.Fatal(err)
	}
	if want := []string{"mirrors", "config", "files", "config"}; !slices.Equal(p.calls, want) {
		t.Errorf("the calls are %q, not %q", p.calls, want)
	}
}

func TestOnlyARefusalOfAnOptionalPartIsNoError(t *testing.T) {
	c, err := Of(t.Context(), &plane{refusal: client.ErrDenied}, Reach, Terraform)
	if err != nil {
		t.Fatal(err)
	}
	for _, part := range []Part{Mirrors, Files} {
		if err := c.Need(t.Context(), part); !errors.Is(err, client.ErrDenied) {
			t.Errorf("part %b is needed and refused: %v", part, err)
		}
	}
	for _, part := range []Part{Reach, Terraform} {
		if _, err := Of(t.Context(), &plane{refusal: context.DeadlineExceeded}, part); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("part %b gets no answer: %v", part, err)
		}
	}
}
