package sharing

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cli/contexts"
	"github.com/isthmusdata/isthmus/cmd/isthmus/internal/cluster/invite"
	"github.com/isthmusdata/isthmus/control/client"
	"github.com/isthmusdata/isthmus/control/client/login"
	"github.com/isthmusdata/isthmus/internal/text/userfile"
)

// readOptions returns the mapping in a file of an agent's options, which is empty if there is no file.
func readOptions(path string) (*yaml.Node, error) {
	raw, err := userfile.Read(path, userfile.Config)
	if err == nil {
		raw, err = userfile.YAML(raw)
	}
	var document yaml.Node
	if err == nil {
		err = yaml.Unmarshal(bytes.ReplaceAll(raw, []byte("\r\n"), []byte("\n")), &document)
	}
	switch {
	case errors.Is(err, fs.ErrNotExist), err == nil && len(document.Content) == 0:
		return &yaml.Node{Kind: yaml.MappingNode, HeadComment: "Options for isthmus agent --config. This file has no secrets."}, nil
	case err != nil:
		return nil, fmt.Errorf("read %s: %w (name another file with --out)", path, err)
	case document.Content[0].Kind != yaml.MappingNode:
		return nil, fmt.Errorf("%s has no options of an agent: name another file with --out", path)
	}
	return document.Content[0], nil
}

// checkOptionsFile refuses a file that belongs to other agents. pin is nil if that of the cluster is not known yet.
func checkOptionsFile(path, group, pin string) error {
	options, err := readOptions(path)
	if err != nil {
		return err
	}
	var have struct {
		Group string `yaml:"group"`
		Pin   string `yaml:"control-pin"`
	}
	if err := options.Decode(&have); err != nil || (len(options.Content) > 0 && (have.Group != group || have.Pin != pin)) {
		return fmt.Errorf("%s exists, and is for another group or cluster: name another file with --out", path)
	}
	return nil
}

// loginOptions returns the options with which a command or an agent logs in. ca is the file with the line's authority, or "".
func loginOptions(l login.Config, ca string) contexts.Options {
	options := contexts.Options{"control": l.Addresses}
	for name, value := range map[string]string{"control-pin": l.Pin, "control-ca": ca, "login": l.Method, "login-as": l.As, "login-region": l.Region, "login-audience": l.Audience} {
		if value != "" {
			options[name] = contexts.Values{value}
		}
	}
	return options
}

// agentOptions returns the options with which a group's agents log in, and get to the bucket. sts may be empty.
func agentOptions(l login.Config, ca string, bucket client.BucketRoleFacts, roles []string, sts string) contexts.Options {
	options := loginOptions(l, ca)
	options["group"], options["roles"] = contexts.Values{bucket.Group}, roles
	if bucket.Issued && bucket.Role().ARN == "" {
		options["credentials"] = contexts.Values{"issued"}
	}
	if sts != "" {
		options["sts-endpoint"] = contexts.Values{sts}
	}
	return options
}

// writeAuthority writes the line's certificate authority beside an agent's options. It returns the path, or "" if the line has none.
func writeAuthority(beside string, line invite.Code) (string, error) {
	if line.Authority == "" {
		return "", nil
	}
	path, err := filepath.Abs(strings.TrimSuffix(beside, filepath.Ext(beside)) + "-ca.crt")
	if err == nil {
		err = os.WriteFile(path, []byte(line.Authority), 0o644) //nolint:gosec // public, and agents run as other users
	}
	if err != nil {
		return "", fmt.Errorf("write the control plane's certificate authority: %w", err)
	}
	return path, nil
}

// writeOptions sets options in an agent's file. Other options and comments stay.
func writeOptions(path string, options contexts.Options) error {
	file, err := readOptions(path)
	if err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(options)) {
		if err := contexts.Set(file, name, options[name]); err != nil {
			return fmt.Errorf("write %s: %w", path, err)
		}
	}
	text, err := yaml.Marshal(file)
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return os.WriteFile(path, text, 0o644) //nolint:gosec // it has no secrets, and agents run as other users
}
