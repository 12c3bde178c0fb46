package compat

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/ext/typeexpr"
	"github.com/hashicorp/hcl/v2/hclparse"
	"github.com/zclconf/go-cty/cty"
)

// recordTerraform adds the inputs and outputs of every module below terraform/modules. A "demand" is an input that a
// caller must give: a later version may drop one but not add one.
func recordTerraform(source string, s Surface) error {
	paths, err := filepath.Glob(filepath.Join(source, "terraform/modules/*/*.tf"))
	if err != nil {
		return err
	}
	if len(paths) == 0 {
		return fmt.Errorf("%s has no Terraform modules", source)
	}
	parser := hclparse.NewParser()
	for _, path := range paths {
		file, faults := parser.ParseHCLFile(path)
		if faults.HasErrors() {
			return faults
		}
		content, _, faults := file.Body.PartialContent(&hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{
			{Type: "variable", LabelNames: []string{"name"}}, {Type: "output", LabelNames: []string{"name"}},
		}})
		if faults.HasErrors() {
			return faults
		}
		module := filepath.Base(filepath.Dir(path))
		for _, block := range content.Blocks {
			if block.Type == "output" {
				s.add("output %s %s", module, block.Labels[0])
			} else if err := s.addInput(module, block); err != nil {
				return fmt.Errorf("%s: variable %s: %w", path, block.Labels[0], err)
			}
		}
	}
	return nil
}

func (s Surface) addInput(module string, block *hcl.Block) error {
	content, _, faults := block.Body.PartialContent(&hcl.BodySchema{Attributes: []hcl.AttributeSchema{{Name: "type", Required: true}, {Name: "default"}}})
	if faults.HasErrors() {
		return faults
	}
	kind, _, faults := typeexpr.TypeConstraintWithDefaults(content.Attributes["type"].Expr)
	if faults.HasErrors() {
		return faults
	}
	if content.Attributes["default"] == nil {
		s.add("demand %s %s", module, block.Labels[0])
	}
	s.addType(module, block.Labels[0], kind)
	return nil
}

// addType adds the type of an input, and of each attribute below it.
func (s Surface) addType(module, path string, kind cty.Type) {
	switch {
	case kind.IsCollectionType():
		s.add("input %s %s %s", module, path, strings.Fields(kind.FriendlyName())[0])
		s.addType(module, path+"[]", kind.ElementType())
	case kind.IsObjectType():
		s.add("input %s %s object", module, path)
		for name, inner := range kind.AttributeTypes() {
			s.addType(module, path+"."+name, inner)
			if !kind.AttributeOptional(name) {
				s.add("demand %s %s.%s", module, path, name)
			}
		}
	default:
		s.add("input %s %s %s", module, path, kind.FriendlyName())
	}
}

// demanded finds the inputs that callers must set now, but didn't have to set before. A required attribute of a new
// input breaks no caller.
func demanded(released, present Surface) []Break {
	var breaks []Break
	inputs := released.kind("input")
	for _, line := range present.kind("demand") {
		module, path, _ := strings.Cut(line, " ")
		outer := module + " "
		if at := strings.LastIndex(path, "."); at > 0 {
			outer += path[:at] + " object"
		}
		known := slices.ContainsFunc(inputs, func(input string) bool { return strings.HasPrefix(input, outer) })
		if known && !released["demand "+line] {
			breaks = append(breaks, Break{Line: "demand " + line, Found: "callers must give it now: give it a default"})
		}
	}
	return breaks
}
