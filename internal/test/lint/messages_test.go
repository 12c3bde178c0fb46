package lint

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// TestQuotedMessagesExist checks that a reader who searches the docs for a message of isthmus finds the words that it prints.
//
// The docs put messages of isthmus, and no other phrase, in double quotes. Messages of clients and clouds are in code type. A quote may
// be any part of one string literal, or of a concatenation. "..." skips text, and a number or a word in capitals may stand for a value
// that the program fills in. The messages of sample log lines are checked too.
func TestQuotedMessagesExist(t *testing.T) {
	var messages []string
	walk(t, repositoryRoot, ".go", func(path, text string) {
		if isProduct(fromRoot(t, path)) {
			messages = append(messages, messagesIn(t, path, text)...)
		}
	})
	checked := 0
	walk(t, repositoryRoot, ".md", func(path, text string) {
		page := fromRoot(t, path)
		// Programs write the tables, and the changelog describes earlier versions.
		if strings.HasPrefix(page, "docs/evidence/") || (!strings.HasPrefix(page, "docs/") && page != "README.md") {
			return
		}
		for _, quote := range quotesIn(text) {
			checked++
			if !isPrinted(quote, messages) {
				t.Errorf("%s quotes %q, which isthmus doesn't print. Correct it, or use code type or italics if it is not a message of isthmus", page, quote)
			}
		}
	})
	if checked == 0 {
		t.Error("the docs quote no messages")
	}
}

func TestQuotesMatchMessages(t *testing.T) {
	messages := messagesIn(t, "example.go", `package example
		// the disk is full
		var a = fmt.Errorf("data directory %s is damaged at %#08x: %w", dir, at, err)
		var b = "share " + name + (" has no " + "bucket")
		var c = fmt.Sprintf("waiting %[1]v, 100%% of %-5d", d, n)
		var d = "set the clock " + f("by NTP")`)
	for quote, want := range map[string]bool{
		"is damaged":                    true,
		"data directory ... is damaged": true,
		"data directory DIR is damaged": true,
		"share NAME has no bucket":      true,
		"waiting 20s, 100% of 7":        true,
		"by NTP":                        true,
		"data directory is damaged":     false,
		"data directory ... is broken":  false,
		"is damaged ... data directory": false,
		"is damaged ... has no bucket":  false,
		"share orders has no bucket":    false,
		"the disk is full":              false,
		"is dam":                        false,
		"by DNS":                        false,
	} {
		if got := isPrinted(quote, messages); got != want {
			t.Errorf("%q is printed: %v, want %v", quote, got, want)
		}
	}
}

func TestWhichQuotesAreMessages(t *testing.T) {
	page := "It logs \"session\n  is over\" for `\"a b\"` and \"one\".\n\n    echo \"c d\"\n\n```\nlevel=INFO msg=\"agent serves\" a=\"e f\"\n```\n| \"not let in\" |\n"
	if got, want := quotesIn(page), []string{"session is over", "not let in", "agent serves"}; !slices.Equal(got, want) {
		t.Errorf("quotes are %q, want %q", got, want)
	}
}

var repositoryRoot = filepath.Join("..", "..", "..")

func fromRoot(t *testing.T, path string) string {
	t.Helper()
	relative, err := filepath.Rel(repositoryRoot, path)
	if err != nil {
		t.Fatal(err)
	}
	return filepath.ToSlash(relative)
}

var notProduct = regexp.MustCompile(`(_test|\.pb)\.go$|^(internal/test|bench|scripts|terraform|examples|charts)/`)

func isProduct(file string) bool { return !notProduct.MatchString(file) }

// filledIn marks the place in a message where the program inserts a value.
const filledIn = "\x00"

var formatVerb = regexp.MustCompile(`%[-+#\d.*\[\]]*[a-zA-Z%]`)

// messagesIn returns the string literals and concatenations of a Go file.
func messagesIn(t *testing.T, path, source string) (messages []string) {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), path, source, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	for node := range ast.Preorder(file) {
		if e, ok := node.(ast.Expr); ok {
			if text := textOf(t, e); strings.Trim(text, filledIn) != "" {
				messages = append(messages, strings.Join(strings.Fields(text), " "))
			}
		}
	}
	return messages
}

func textOf(t *testing.T, e ast.Expr) string {
	switch e := ast.Unparen(e).(type) {
	case *ast.BinaryExpr:
		if e.Op == token.ADD {
			return textOf(t, e.X) + textOf(t, e.Y)
		}
	case *ast.BasicLit:
		if e.Kind == token.STRING {
			text, err := strconv.Unquote(e.Value)
			if err != nil {
				t.Fatal(err)
			}
			return formatVerb.ReplaceAllStringFunc(text, func(verb string) string {
				if verb == "%%" {
					return "%"
				}
				return filledIn
			})
		}
	}
	return filledIn
}

var (
	fencedBlock   = regexp.MustCompile("(?ms)^ *```.*?^ *```$")
	indentedBlock = regexp.MustCompile(`\n(\n    .*)+`)
	codeSpan      = regexp.MustCompile("`[^`]*`")
	quotedText    = regexp.MustCompile(`"([^"]*)"`)
	loggedText    = regexp.MustCompile(`level=[A-Z]+ msg="([^"]*)"`)
)

func withoutBlocks(page string) string {
	return indentedBlock.ReplaceAllString(fencedBlock.ReplaceAllString(page, ""), "\n")
}

// quotesIn returns the quoted phrases in the prose of a page, and the messages of its sample log lines. A single word is no phrase.
func quotesIn(page string) (quotes []string) {
	prose := codeSpan.ReplaceAllString(withoutBlocks(page), "...")
	for _, m := range append(quotedText.FindAllStringSubmatch(prose, -1), loggedText.FindAllStringSubmatch(page, -1)...) {
		if words := strings.Fields(m[1]); len(words) > 1 {
			quotes = append(quotes, strings.Join(words, " "))
		}
	}
	return quotes
}

var (
	quotedValue = regexp.MustCompile(`\b([A-Z]{2,}|\d\w*)\b`)
	fixedWord   = regexp.MustCompile(`\b[a-z]+\b`)
)

// isPrinted reports whether a quote is part of one of the messages.
func isPrinted(quote string, messages []string) bool {
	parts := strings.Split(quote, "...")
	for i, part := range parts {
		parts[i] = quotedValue.ReplaceAllString(regexp.QuoteMeta(strings.TrimSpace(part)), `(?:$1|`+filledIn+`)`)
	}
	phrase := regexp.MustCompile(`(^|\W)` + strings.Join(parts, ".+") + `(\W|$)`)
	words := fixedWord.FindAllString(quote, -1) // these rule out most messages much faster than the expression does
	return slices.ContainsFunc(messages, func(message string) bool {
		lacks := func(word string) bool { return !strings.Contains(message, word) }
		return !slices.ContainsFunc(words, lacks) && phrase.MatchString(message)
	})
}
