// Package s3store is a bucket of Amazon S3, or of a compatible server that supports If-None-Match on PUT.
//
// In addition to the promises of package objstore:
//
//	counted    The server carries out a put, or the completion of a multipart upload, at most once. The SDK retries only
//	           reads, lists, deletes and parts.
//	renewed    If the server refuses the credentials and Config.Credentials is a Renewer, the store gets new ones and
//	           sends the request again. It also does so after a wrong clock. A refused request was not carried out.
//	no copies  A body is sent from the caller's slices. With TLS it is not hashed for the signature (UNSIGNED-PAYLOAD), and
//	           x-amz-checksum-crc32c has the caller's CRC-32C.
//	certain    A put returns ErrUnavailable only if none of its headers was written, or if the server says so. After a
//	           connection reset, a timeout or a status 500, it returns ErrUnknownOutcome.
//	whole      A read never returns a part of the range as a success.
//	bounded    Every request ends within Config.Timeout, and the number of connections is limited.
//
// Error classes by status:
//
//	412       ErrExists
//	409       ErrUnavailable with ErrConflict: another write was in progress, retry
//	404       ErrNotFound or ErrNoBucket. The response to a HEAD has no error code, so Head returns ErrNotFound for both
//	          if it has a request id, and otherwise asks with a GET. A GET without either code is ErrUnavailable
//	401, 403  ErrDenied, with ErrArchived for InvalidObjectState
//	429, 503  ErrThrottled
//	501       ErrInvalid with errors.ErrUnsupported
//	416       ErrInvalid with ErrShort
//	4xx       ErrDenied with ErrKey if the code is one of KMS, otherwise ErrInvalid
//
// Complete sends If-None-Match too, but some servers ignore it there, such as Ceph RGW (Pacific). So Complete first
// checks with a HEAD whether the object exists. On such servers, two uploads that complete at the same moment can both
// succeed, and the later one replaces the earlier. isthmus uses every key only once, so both would be from the same
// writer.
//
// The store's clock is the Date header of a response, exact to the second. Package metered has the metrics.
package s3store
