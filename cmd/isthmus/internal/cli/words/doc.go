// Package words puts counts, days and grants into words, so that the commands and the console say the same. It makes no calls and reads no
// clock.
package words
