package lint

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var (
	metricType  = regexp.MustCompile(`^\*?prometheus\.(Counter|Gauge|Histogram|Observer|Summary)(Vec)?$`)
	metricWrite = regexp.MustCompile(`^(Inc|Dec|Add|Sub|Set.*|Observe|With.*)$`)
)

// TestEveryMetricIsWritten finds metrics that are only registered. It also covers those that move only after a rare fault, which
// TestMetricsMove in internal/test/monitoring leaves out.
func TestEveryMetricIsWritten(t *testing.T) {
	fields, written := map[string]bool{}, map[string]bool{} // by folder and name
	err := filepath.WalkDir("../../..", func(path string, e fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case e.IsDir() && (e.Name() == "testdata" || e.Name() == ".cache" || e.Name() == ".git"):
			return fs.SkipDir
		case !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go"):
			return nil
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err == nil {
			findMetrics(file, filepath.Dir(path)+": ", fields, written)
		}
		return err
	})
	if err != nil || len(fields) == 0 {
		t.Fatalf("%d metrics, %v", len(fields), err)
	}
	for name := range fields {
		if !written[name] {
			t.Errorf("%s is a metric that nothing changes", name)
		}
	}
}

// findMetrics notes the fields that hold a metric, and the fields that are changed, directly or through a variable.
func findMetrics(file *ast.File, prefix string, fields, written map[string]bool) {
	use := func(x ast.Expr) {
		if field, ok := x.(*ast.SelectorExpr); ok {
			written[prefix+field.Sel.Name] = true
		}
	}
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.StructType:
			for _, f := range n.Fields.List {
				for _, name := range f.Names {
					if metricType.MatchString(types.ExprString(f.Type)) {
						fields[prefix+name.Name] = true
					}
				}
			}
		case *ast.SelectorExpr:
			if metricWrite.MatchString(n.Sel.Name) {
				use(n.X)
			}
		case *ast.AssignStmt:
			use(n.Rhs[0])
		}
		return true
	})
}
