package compat

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
)

// recordSource writes the Go names and the gRPC API of a source below dir.
func recordSource(source, dir string) error {
	if err := recordGo(source, dir); err != nil {
		return err
	}
	files, err := protoFiles(source)
	if err != nil {
		return err
	}
	for _, file := range files {
		if err := copyFile(filepath.Join(source, file), filepath.Join(dir, file)); err != nil {
			return err
		}
	}
	return nil
}

// protoFiles are the files that define the gRPC API.
func protoFiles(source string) ([]string, error) {
	paths, err := filepath.Glob(filepath.Join(source, "control/controlpb/*.proto"))
	if err == nil && len(paths) == 0 {
		err = fmt.Errorf("%s has no gRPC API", source)
	}
	for i := range paths {
		paths[i] = strings.TrimPrefix(paths[i], source+"/")
	}
	return paths, err
}

func copyFile(from, to string) error {
	text, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	return os.WriteFile(to, text, 0o644)
}

// checkSource compares the source with what recordSource wrote, by apidiff and buf.
func (c Config) checkSource(ctx context.Context, recorded string) (breaks []Break, err error) {
	old, err := os.MkdirTemp("", "isthmus-compat-") // both tools refuse a module inside another
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(old)) }()
	if err := os.CopyFS(old, os.DirFS(recorded)); err != nil {
		return nil, err
	}
	for _, file := range []string{"go.mod", "go.sum"} { // types of other modules are compared by name, so their versions don't matter
		if err := copyFile(filepath.Join(c.Source, file), filepath.Join(old, file)); err != nil {
			return nil, err
		}
	}
	breaks, err = c.checkGo(ctx, old)
	if err != nil {
		return nil, err
	}
	found, err := c.checkRPC(ctx, old)
	return append(breaks, found...), err
}

// grown is a new call in a client interface that protoc generated. Users call it and don't implement it.
var grown = regexp.MustCompile(`controlpb\.\w+Client\.\w+: added$`)

// checkGo returns every line that apidiff prints. Its exit code says nothing.
func (c Config) checkGo(ctx context.Context, old string) ([]Break, error) {
	module, err := tool(ctx, old, "go", "list", "-m")
	if err != nil {
		return nil, err
	}
	module = strings.TrimSpace(module)
	export := filepath.Join(old, "export")
	if _, err := tool(ctx, old, "apidiff", "-m", "-w", export, module); err != nil {
		return nil, err
	}
	text, err := tool(ctx, c.Source, "apidiff", "-m", "-incompatible", export, module)
	if err != nil {
		return nil, err
	}
	var breaks []Break
	for line := range strings.Lines(text) {
		if line = strings.TrimPrefix(strings.TrimSpace(line), "- "); line != "" && !grown.MatchString(line) {
			name, change, _ := strings.Cut(line, ": ")
			breaks = append(breaks, Break{Line: "go " + name, Found: change})
		}
	}
	return breaks, nil
}

// checkRPC returns what buf finds.
func (c Config) checkRPC(ctx context.Context, old string) ([]Break, error) {
	const found = 100 // buf's exit code when it compared and found breaks
	text, err := tool(ctx, c.Source, "buf", "breaking", "--against", old, "--error-format", "json")
	var failed *exec.ExitError
	if err != nil && (!errors.As(err, &failed) || failed.ExitCode() != found) {
		return nil, err
	}
	var breaks []Break
	for line := range strings.Lines(text) {
		var fault struct{ Path, Type, Message string }
		if err := json.Unmarshal([]byte(line), &fault); err != nil {
			return nil, fmt.Errorf("read what buf says: %w: %s", err, line)
		}
		if fault.Type == "COMPILE" {
			return nil, fmt.Errorf("%s: %s", fault.Path, fault.Message)
		}
		message, _, _ := strings.Cut(fault.Message, " See http")
		breaks = append(breaks, Break{Line: "grpc " + message, Found: fault.Type + " in " + fault.Path})
	}
	return breaks, nil
}

// tool runs a program and returns its standard output, also when it fails.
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
