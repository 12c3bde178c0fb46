// Package gcsstore is a bucket of Google Cloud Storage.
//
// In addition to the promises of package objstore:
//
//	counted    The server carries out a put at most once. Only reads, lists, deletes and parts are repeated.
//	renewed    If the server refuses the access token, the store gets a new one and sends the request again. A refused
//	           request was not carried out.
//	no copies  A body is sent from the caller's slices, with the caller's CRC-32C, which the server checks.
//	certain    A put returns ErrUnavailable only if none of its headers was written, or if the server says so. After a
//	           connection reset, a timeout or a status 5xx, it returns ErrUnknownOutcome.
//	whole      A read never returns a part of the range as a success. The CRC-32C of whole objects is checked.
//	bounded    Every request ends within Config.Timeout, and the number of connections is limited.
//
// Error classes by status:
//
//	412       ErrExists
//	404       ErrNotFound or ErrNoBucket. ErrUnavailable unless it is an error of the JSON API, or says "No such object"
//	401, 403  ErrDenied, with ErrPermission if the server names a permission. ErrExists for a put that lacks the permission to
//	          delete, which only replacing an object needs
//	429       ErrThrottled, and 403 if the reason is a rate limit. Also for a second write of a key within a second
//	503       ErrThrottled for reads. A write may have been carried out: ErrUnknownOutcome
//	416       ErrInvalid with ErrShort
//	4xx       ErrDenied with ErrKey if the server names Cloud KMS, otherwise ErrInvalid
//
// The store speaks the JSON API itself, and takes only the credentials from Google's libraries. Package
// cloud.google.com/go/storage also contains a gRPC client with all that it needs, which would be a fifth of the program. It
// copies what it uploads in parts, and can't repeat a part.
//
// Uploads in parts are resumable uploads. Google deletes one that is never completed after a week. The condition that the
// object must not exist holds when the upload is completed, too.
//
// The store's clock is the Date header of a response, exact to the second. Package metered has the metrics.
package gcsstore
