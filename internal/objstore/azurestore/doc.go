// Package azurestore is a container of Azure Blob Storage.
//
// In addition to the promises of package objstore:
//
//	counted    The server carries out a put at most once. Only reads, lists, deletes and parts are repeated, never by the SDK.
//	no copies  A body is sent from the caller's slices. It must have the caller's CRC-32C, and the server checks its CRC-64.
//	certain    A put returns ErrUnavailable only if none of its headers was written, or if the server says so. After a
//	           connection reset, a timeout or a status 500, it returns ErrUnknownOutcome.
//	whole      A read never returns a part of the range as a success.
//	bounded    Every request ends within Config.Timeout, and the number of connections is limited.
//
// Error classes by status, unless the error code says more:
//
//	409, 412  ErrExists if there is a blob (BlobAlreadyExists, ConditionNotMet), otherwise ErrUnavailable with ErrConflict
//	404       ErrNotFound for BlobNotFound, otherwise ErrNoBucket or ErrUnavailable
//	401, 403  ErrDenied, with ErrPermission for AuthorizationPermissionMismatch. ErrExists if the caller may create blobs, but
//	          not replace them (UnauthorizedBlobOverwrite)
//	429, 503  ErrThrottled
//	416       ErrInvalid with ErrShort
//	4xx       ErrDenied with ErrKey if the code is one of Key Vault, otherwise ErrInvalid
//
// If the service refuses a shared access signature, the store gets another one and sends the request again, at most once a minute.
//
// Uploads in parts are uncommitted blocks. The service deletes them a week after the last one, or when somebody else stores a
// blob under the key. There is no request that deletes them earlier.
//
// The account must not have a hierarchical namespace: there, a folder is a blob too.
//
// The store's clock is the Date header of a response, exact to the second. Package metered has the metrics.
package azurestore
