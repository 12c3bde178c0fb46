package overview

import "time"

// Duration formats a duration with its two largest units, and leaves out one that is zero.
func Duration(d time.Duration) string {
	text := age(d)
	if n := len(text); n > 3 && text[n-3:n-1] == "00" && text[n-4] > '9' {
		return text[:n-3]
	}
	return text
}
