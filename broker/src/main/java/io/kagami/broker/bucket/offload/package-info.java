/** Removes the local copies of offloaded batches, and keeps a catch-up from filling a disk. */
package io.kagami.broker.bucket.offload;
