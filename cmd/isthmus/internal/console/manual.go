package console

import (
	"html/template"
	"regexp"
)

// manualHome is where the manual is published. The runbooks of alerts link there too.
const manualHome = "https://github.com/isthmusdata/isthmus/blob/main/"

var manualPage = regexp.MustCompile(`(^|[\s(])(docs/[a-z0-9/-]+\.md(?:#[a-z0-9-]+)?)`)

// advice returns a message in which the pages of the manual are links. All else stays text.
func advice(text string) template.HTML {
	return template.HTML(manualPage.ReplaceAllString(template.HTMLEscapeString(text), `$1<a class="manual" href="`+manualHome+`$2" target="_blank" rel="noreferrer">$2</a>`))
}
