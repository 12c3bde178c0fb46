// Command generate writes the policies of the Terraform modules into their folders below the given one.
package main

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/isthmusdata/isthmus/iam/tfpolicy"
)

func main() {
	if err := run(os.Args[1]); err != nil {
		fmt.Fprintln(os.Stderr, "generate:", err)
		os.Exit(1)
	}
}

func run(modules string) error {
	files, err := tfpolicy.Templates()
	if err != nil {
		return err
	}
	if files["policy/roles.json"], err = tfpolicy.Documents(); err != nil {
		return err
	}
	for path, text := range files {
		if err := os.WriteFile(filepath.Join(modules, path), text, 0o644); err != nil {
			return err
		}
	}
	return nil
}
