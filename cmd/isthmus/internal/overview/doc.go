// Package overview gathers the state of a whole cluster, judges it, and shows it on one screen.
//
// Gather asks the control plane. Judge finds what is wrong, from the answers alone. Screen and Live lay out the result
// for isthmus status and isthmus top. They show the worst or the busiest first, and never more than fits. Names in a cluster
// are users' text, so Screen and Live escape what a terminal would interpret.
//
// A problem is something that worked and has stopped, or that can't work. A warning is something that an operator should look
// at, while everything works. The rest are notes.
package overview
