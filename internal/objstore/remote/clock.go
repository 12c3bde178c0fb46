package remote

import (
	"fmt"
	"net/http"
	"time"
)

// toleratedSkew is the least difference between clocks for which services refuse signatures or tokens.
const toleratedSkew = 5 * time.Minute

// Skew returns how far this machine's clock is ahead of the Date header of an answer. It returns 0 if that can't be why the server
// refuses a request.
func Skew(date string) time.Duration {
	at, err := http.ParseTime(date)
	if skew := time.Since(at); err == nil && skew.Abs() > toleratedSkew {
		return skew.Round(time.Minute)
	}
	return 0
}

// DeniedAdvice returns what to try after a server has denied access. If the Date header of its answer shows a wrong clock, that
// comes before the usual advice: servers often don't name this cause, and the answer to HEAD has no room for it.
func DeniedAdvice(date, usual string) string {
	skew, direction := Skew(date), "ahead of"
	switch {
	case skew == 0:
		return usual
	case skew < 0:
		direction = "behind"
	}
	minutes := int64(skew.Abs().Minutes())
	return fmt.Sprintf("set this machine's clock by NTP: it is %dh%02dm %s the store's. If it is right, %s", minutes/60, minutes%60, direction, usual)
}
