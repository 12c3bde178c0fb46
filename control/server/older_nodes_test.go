package server

import (
	"bytes"
	"io/fs"
	"os"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/isthmusdata/isthmus/control/base"
	"github.com/isthmusdata/isthmus/control/controlpb"
	"github.com/isthmusdata/isthmus/internal/mirroring/mirrorpb"
)

func TestTheFormatsOfASourceStayOutOfTheLog(t *testing.T) {
	t.Parallel()
	w := newPartners(t).withMirror()
	r := ofKafka("far", "delete", nil)
	seen := r.GetCreate().GetSeen()
	want, err := proto.Marshal(seen) // it has the length of its topic, so it isn't part of an answer with formats
	seen.GetTopics()[0].Formats = &mirrorpb.Formats{Json: 7}
	must(t, err, w.op.ChangeMirror(t.Context(), r))

	found, dir := false, os.DirFS(w.config.Raft.Dir)
	must(t, fs.WalkDir(dir, ".", func(path string, e fs.DirEntry, err error) error {
		if err != nil || !e.Type().IsRegular() {
			return err
		}
		content, err := fs.ReadFile(dir, path)
		found = found || bytes.Contains(content, want)
		return err
	}))
	if !found {
		t.Error("the log lacks the answer without formats")
	}
}

func TestATakenIDIsLoggedOnlyOnceAllNodesKnowTheField(t *testing.T) {
	for rules, want := range map[uint32]bool{base.DerivedSchemaRules - 1: false, base.DerivedSchemaRules: true} {
		r := &controlpb.CopySchemaRequest{Missing: true, Taken: true}
		if forgetTaken(r, rules); r.GetTaken() != want {
			t.Errorf("under rules %d: %v", rules, r)
		}
	}
}
