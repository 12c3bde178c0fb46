package lint

import (
	"go/ast"
	"go/parser"
	"go/token"
	"slices"
	"testing"
)

// TestConditionsHaveParentheses where they mix && and ||. In access control, a misread condition is a wrong permission.
func TestConditionsHaveParentheses(t *testing.T) {
	walk(t, repositoryRoot, ".go", func(path, text string) {
		for _, line := range mixedConditions(t, path, text) {
			t.Errorf("%s:%d mixes && and ||: add parentheses, give each half a name, or return early", path, line)
		}
	})
}

func TestMixedConditionsAreFound(t *testing.T) {
	const text = `package p
var _ = a && b || c
var _ = (a && b) || (c && (a || b))
var _ = f(a ||
	b && c)`
	if got := mixedConditions(t, "p.go", text); !slices.Equal(got, []int{2, 5}) {
		t.Errorf("found in the lines %v", got)
	}
}

// mixedConditions returns the lines in which a && is an operand of || without parentheses.
func mixedConditions(t *testing.T, path, text string) (lines []int) {
	t.Helper()
	set := token.NewFileSet()
	file, err := parser.ParseFile(set, path, text, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	if ast.IsGenerated(file) {
		return nil
	}
	for n := range ast.Preorder(file) {
		or, ok := n.(*ast.BinaryExpr)
		if !ok || or.Op != token.LOR {
			continue
		}
		for _, operand := range []ast.Expr{or.X, or.Y} {
			if and, ok := operand.(*ast.BinaryExpr); ok && and.Op == token.LAND {
				lines = append(lines, set.Position(and.Pos()).Line)
			}
		}
	}
	return lines
}
