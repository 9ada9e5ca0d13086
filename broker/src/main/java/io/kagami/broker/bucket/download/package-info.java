/** Brings records back to the disks after a recovery from the bucket, or when a topic stops offloading. */
package io.kagami.broker.bucket.download;
