package mirror

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

func TestPollsOutlastErrorsAndRepeatAnswers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		var log bytes.Buffer
		var answers [][]*mirrorpb.Answer
		poll := func(_ context.Context, r *mirrorpb.Report) (*mirrorpb.Work, error) {
			switch answers = append(answers, r.GetAnswers()); len(answers) {
			case 1, 2:
				return nil, errors.New("away")
			case 3:
				return &mirrorpb.Work{Questions: []*mirrorpb.Question{{Number: 7, Kafka: "prod"}}}, nil
			case 4:
				return nil, errors.New("lost")
			case 6:
				cancel()
			}
			return &mirrorpb.Work{}, nil
		}
		r, err := New(Config{Memory: 1, FlushBytes: 1, MaxInflated: 1}, Deps{Poll: poll, Log: slog.New(slog.NewTextHandler(&log, nil)), Registry: prometheus.NewRegistry()})
		if err == nil {
			err = r.Run(ctx)
		}
		if err != nil || strings.Count(log.String(), "cannot ask the control plane") != 1 {
			t.Fatalf("%v\n%s", err, &log)
		}
		if again := answers[4]; len(answers[3]) != 1 || len(again) != 1 || len(answers[5]) != 0 || again[0].Number != 7 || !strings.Contains(again[0].Fault, "--source prod=") {
			t.Errorf("answers: %v", answers)
		}
	})
}
