package compat

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// protoFiles matches the files that define the gRPC API.
const protoFiles = "control/controlpb/*.proto"

var protoImport = regexp.MustCompile(`(?m)^import (?:public )?"([^"]+)";`)

// recordRPC copies the gRPC API of a source to dir, with the files that it imports. Without them, buf can't read the copy.
func recordRPC(source, dir string) error {
	files, err := fs.Glob(os.DirFS(source), protoFiles)
	if err != nil {
		return err
	}
	if len(files) == 0 {
		return fmt.Errorf("%s has no gRPC API", source)
	}
	for i := 0; i < len(files); i++ { // the list grows
		text, err := os.ReadFile(filepath.Join(source, files[i]))
		if err != nil {
			return err
		}
		if err := os.MkdirAll(filepath.Join(dir, filepath.Dir(files[i])), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(dir, files[i]), text, 0o644); err != nil {
			return err
		}
		for _, m := range protoImport.FindAllStringSubmatch(string(text), -1) {
			if builtIn := strings.HasPrefix(m[1], "google/protobuf/"); !builtIn && !slices.Contains(files, m[1]) {
				files = append(files, m[1])
			}
		}
	}
	return nil
}

// checkRPC returns the breaks that buf finds between a recorded API and the source.
func (c Config) checkRPC(ctx context.Context, recorded string) (breaks []Break, err error) {
	old, err := os.MkdirTemp("", "isthmus-compat-") // buf refuses a module inside another
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(old)) }()
	if err := os.CopyFS(old, os.DirFS(recorded)); err != nil {
		return nil, err
	}
	const found = 100 // buf's exit code when it compared and found breaks
	text, err := tool(ctx, c.Source, "buf", "breaking", "--against", old, "--error-format", "json")
	var failed *exec.ExitError
	if err != nil && (!errors.As(err, &failed) || failed.ExitCode() != found) {
		return nil, err
	}
	for line := range strings.Lines(text) {
		var fault struct{ Path, Type, Message string }
		if err := json.Unmarshal([]byte(line), &fault); err != nil {
			return nil, fmt.Errorf("parse the output of buf: %w: %s", err, line)
		}
		if fault.Type == "COMPILE" {
			return nil, fmt.Errorf("%s: %s", fault.Path, fault.Message)
		}
		message, _, _ := strings.Cut(fault.Message, " See http")
		breaks = append(breaks, Break{Line: "grpc " + message, Found: fault.Type + " in " + fault.Path})
	}
	return breaks, nil
}

// tool runs a program and returns its standard output, even if it fails.
func tool(ctx context.Context, dir, name string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Dir = dir
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if err := cmd.Run(); err != nil {
		return stdout.String(), fmt.Errorf("%s %s: %w: %s", name, strings.Join(args, " "), err, strings.TrimSpace(stderr.String()))
	}
	return stdout.String(), nil
}
