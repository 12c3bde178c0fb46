// Package grants is what several families of commands need of grants: the kinds of access, the flags, and the notes about offers
// and table roles.
package grants
