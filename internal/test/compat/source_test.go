package compat

import (
	"os"
	"testing"
	"testing/fstest"
)

func TestRecordOfTheRPCsHasWhatTheyImport(t *testing.T) {
	source, dir := t.TempDir(), t.TempDir()
	if err := os.CopyFS(source, fstest.MapFS{
		"control/controlpb/control.proto": {Data: []byte("import \"google/protobuf/any.proto\";\nimport \"internal/a/a.proto\";\n")},
		"internal/a/a.proto":              {Data: []byte("import \"internal/b/b.proto\";\n")},
		"internal/b/b.proto":              {},
	}); err != nil {
		t.Fatal(err)
	}
	if err := recordRPC(source, dir); err != nil {
		t.Fatal(err)
	}
	if err := fstest.TestFS(os.DirFS(dir), "control/controlpb/control.proto", "internal/a/a.proto", "internal/b/b.proto"); err != nil {
		t.Error(err)
	}
}
