package table

import (
	"strconv"
	"strings"

	"github.com/isthmusdata/isthmus/internal/text/lazyregexp"
)

// SQLName returns the name of a topic or share in a form that every engine accepts without quotes: a lower-case letter, then lower-case
// letters, digits and _. The control plane stores such names, so the rule must not change.
func SQLName(name string) string {
	name = strings.Map(func(r rune) rune {
		if ('a' <= r && r <= 'z') || ('0' <= r && r <= '9') {
			return r
		}
		return '_'
	}, strings.ToLower(name))
	if name == "" || name[0] < 'a' {
		return "t_" + name
	}
	return name
}

// FreeName is SQLName with _2, _3 and so on at the end if that name is taken.
func FreeName(name string, taken map[string]bool) string {
	plain := SQLName(name)
	free := plain
	for n := 2; taken[free]; n++ {
		free = plain + "_" + strconv.Itoa(n)
	}
	return free
}

// GroupOfLogin returns the group of an engine's login, whose id is GROUP or GROUP/NAME.
func GroupOfLogin(id string) string {
	group, _, _ := strings.Cut(id, "/")
	return group
}

var catalogURL = lazyregexp.New(`^https?://([A-Za-z0-9._-]{1,253}|\[[0-9A-Fa-f:.]{2,45}\])(:\d{1,5})?(/[A-Za-z0-9._~-]{1,64}){0,8}$`)

// IsCatalogURL reports whether a catalog can have a URL. Such a URL needs no escaping in SQL, Python or a file of properties.
func IsCatalogURL(url string) bool { return catalogURL.MatchString(url) }
