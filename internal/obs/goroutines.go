package obs

import (
	"bytes"
	"net/http"
	"net/http/pprof"
	"regexp"
	profiles "runtime/pprof"
	"strconv"
)

// arguments matches the end of a call's line in a stack trace.
var arguments = regexp.MustCompile(`(?m)\([^()\n]+\)$`)

// goroutines is the profile of that name, without the values of arguments. Those may be parts of keys, also in calls that take none:
// the runtime prints whatever an earlier call has left in their place.
func goroutines(w http.ResponseWriter, r *http.Request) {
	if debug, _ := strconv.Atoi(r.FormValue("debug")); debug < 2 { // pprof ignores that error too
		pprof.Handler("goroutine").ServeHTTP(w, r)
		return
	}
	var stacks bytes.Buffer
	if err := profiles.Lookup("goroutine").WriteTo(&stacks, 2); err != nil {
		answer(w, http.StatusInternalServerError, err.Error())
		return
	}
	answer(w, http.StatusOK, arguments.ReplaceAllString(stacks.String(), "(...)"))
}
