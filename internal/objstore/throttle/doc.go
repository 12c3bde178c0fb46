// Package throttle limits requests to an object store to the rate that the store accepts.
//
// An overloaded store refuses some requests (503 SlowDown). If each is retried after its own delay, the rate stays too
// high, and more refusals cause more requests. So a Rate controls all requests to a store together, including retries.
// After a refusal, it allows slightly less than the store accepted in the last second. Then it raises the limit at a
// growing pace, as CUBIC does for TCP:
//
//	rate
//	 10×                                     ╱ no limit after ten seconds
//	  2×                              ╱
//	  1×  ───┐        ╭──────────────╯          what the store accepted in the second before the refusal
//	.85×     └──────╯
//	         0       2 s     4 s     6 s     8 s     10 s since the last refusal
//
// The rule depends on accepted requests rather than sent ones, so a burst of refusals counts as one. Whether one agent
// or twenty share a store's limit, they use at least 80 to 90 % of it, send 1.05 to 1.2 requests per accepted one, and
// are back at full load within 12 s after it is lifted.
//
// Without refusals, a Rate has no limit and costs one comparison. It is pure: time is an argument. It is not safe for
// concurrent use.
package throttle
