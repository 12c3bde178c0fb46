package cloudsetup

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"strings"
)

// Modules are the sources from which Terraform gets two of isthmus's modules.
type Modules struct{ AgentGroup, Network string }

// FindModules takes the source of the module agent-group as a person has typed it. The module network is beside it.
//
// A folder becomes a path that begins with ./ or ../. Terraform takes any other for a package, in which agent-group lacks its neighbours.
func FindModules(source string) (Modules, error) {
	if filepath.IsAbs(source) {
		here, err := os.Getwd()
		if err == nil {
			here, err = filepath.EvalSymlinks(here) // .. leaves the real folder
		}
		if err == nil {
			source, err = filepath.Rel(here, source)
		}
		if err != nil {
			return Modules{}, fmt.Errorf("find the way from this folder: %w", err)
		}
		return localModules(source), nil
	}
	first, _, _ := strings.Cut(filepath.ToSlash(source), "/")
	if _, err := os.Stat(source); err == nil || first == "." || first == ".." {
		return localModules(source), nil
	}
	address, query, asks := strings.Cut(source, "?")
	if asks {
		query = "?" + query
	}
	address = strings.TrimRight(address, "/")
	if !strings.Contains(strings.Replace(address, "://", "", 1), "//") {
		return Modules{}, fmt.Errorf("%q is neither a folder, nor an address such as git::URL//terraform/modules/agent-group", source)
	}
	parent, _ := path.Split(address)
	return Modules{address + query, parent + "network" + query}, nil
}

func localModules(folder string) Modules {
	source := func(name string) string {
		if name = filepath.ToSlash(filepath.Clean(name)); strings.HasPrefix(name, "../") {
			return name
		}
		return "./" + name
	}
	return Modules{source(folder), source(filepath.Join(folder, "..", "network"))}
}
