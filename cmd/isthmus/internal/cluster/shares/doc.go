// Package shares is what several families of commands need of shares: it opens a share's bucket with the operator's own credentials,
// checks its settings, compares its objects with the index, and edits its listing.
package shares
