// Package objstore is the interface to object storage. Agents store new objects and read ranges of them. Only the roles
// jobs and control also list and delete objects.
//
// Every store promises:
//
//   - A key is written once. If several requests put it at the same time, one succeeds and the others get ErrExists.
//   - After a successful put, the object is durable and every reader can read it.
//   - An error reports whether the request may have been carried out (ErrUnknownOutcome) or certainly was not.
//
// A key is a path of names, see CheckKey. Positions and lengths are in bytes. Times are from the store's clock.
//
// The implementations are s3store, gcsstore, azurestore, filestore and memstore. Package remote has what the first three
// have in common. Package faultstore adds latency and faults to a store, and metered adds metrics. Package open opens a
// store from a bucket URL. All stores pass the tests in storetest.
package objstore
