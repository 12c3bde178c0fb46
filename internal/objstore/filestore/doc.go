// Package filestore is a bucket in a folder, for one machine or a shared file system.
//
// In addition to the promises of package objstore:
//
//	once      If several processes put a key at the same time, one succeeds. Each writes a temporary file and then links
//	          it to the object's name, which fails if the name exists.
//	whole     A name never refers to a part of an object, not even after a crash: the file is synced before the link.
//	durable   A successful put survives a loss of power: the folder is synced after the link.
//	inside    No key can point outside of the folder.
//	bounded   Listing needs memory for at most one page of names for each level of folders.
//
// Before its first write, a store checks that the file system has what these promises need (check.go).
//
// A folder on a network file system may be used by several machines. There, names are looked up at the server before an object is
// reported missing, and a request ends with its context even if the server hangs (call.go). On local disks, requests make the
// same calls as without these precautions.
//
// The first put creates the folder if its parent exists. If the folder disappears later, it is not created again,
// because its disk is probably not mounted. Deletions are not synced. A deleted object that comes back after a loss of
// power is found by the next cleanup.
//
// Temporary files are in the folder .tmp next to the objects, because links need the same file system. They are never
// listed. A process's first write, and one each day after it, removes those that are older than a day, which crashed processes left.
//
// An object and a folder can't have the same name: if a/b exists, the key a is invalid. The store's clock is the
// modification time of a new file.
package filestore
