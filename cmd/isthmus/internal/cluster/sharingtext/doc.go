// Package sharingtext puts the listings, requests, reminders and access reviews into words, for the command line and the console.
//
// It makes no calls and reads no clock. Its texts contain what people have typed, so callers must escape them.
package sharingtext
