// Package overview gathers the state of a whole cluster, judges it, and shows it on one screen.
//
// Gather asks the control plane. Judge finds what is wrong, from the answers alone. Short, Screen and Live lay out the result for
// isthmus status, its --verbose, and isthmus top. They show the worst or the busiest first, and cut no finding. Names in a cluster
// are users' text, so they escape what a terminal would interpret. A Remark is one statement of a short answer, also of other
// commands, and an Adviser chooses its command.
//
// A problem is something that worked and has stopped, or that can't work. A warning is something that an operator should look
// at, while everything works. The rest are notes.
package overview
