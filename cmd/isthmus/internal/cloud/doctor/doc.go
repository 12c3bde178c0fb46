// Package doctor tests what a role may and may not do at a bucket, for isthmus doctor and isthmus join. It takes on the role, and runs the
// checks of package preflight.
package doctor
