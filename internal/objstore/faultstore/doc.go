// Package faultstore makes a store slow or unreliable, for tests and benchmarks.
//
// NewLatency adds the latency of a real service, NewFaults makes requests fail, and NewThrottle limits their rate. A
// seed determines latency and faults: the same sequence of calls has the same results. Options can replace the
// clock. In a testing/synctest bubble, the default clock is virtual too.
//
// # Latency
//
// The time of a request has a lognormal distribution, with median and sigma by profile, plus the time for its bytes at
// the profile's throughput. One request in a thousand takes four times as long. Above 3,500 writes or 5,500 reads per
// second of keys in one folder, requests get ErrThrottled, as in S3 for each prefix.
//
//	profile      PUT ms/sigma   GET ms/sigma   MiB/s
//	s3-standard     60 / 0.55      22 / 0.60      95
//	slow           100 / 0.55      35 / 0.60      95
//	s3-express       8 / 0.35       4 / 0.40     300
//
// # Faults
//
// A list of KIND[@OP]:CHANCE[:TIME1[:TIME2]], separated by commas, such as lost:0.01,503@get:0.005,slow:0.001:5s:800ms
//
//	lost    the request is carried out, but its response is lost: ErrUnknownOutcome (a read: ErrUnavailable)
//	late    a put returns ErrUnknownOutcome and is carried out TIME1 (2s) later
//	error   the request is not carried out: ErrUnavailable
//	503     the request is not carried out: ErrThrottled
//	slow    for TIME1 (5s), requests for an eighth of the keys take TIME2 (1s) longer
//	torn    the response to a read ends early: ErrUnavailable
//
// OP is put, get, head, delete, list or multipart. Without it, the fault applies to every operation for which it is
// possible. CHANCE is the probability for each request, from 0 to 1.
//
// # Throttling
//
// WRITES[:READS[:AFTER:FOR]], such as 5:20:10s:30s, limits the requests per second for all keys together. The limit
// begins AFTER the store was opened, and lasts FOR this time. Further requests get ErrThrottled.
package faultstore
