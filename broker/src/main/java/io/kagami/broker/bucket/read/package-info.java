/** Serves evicted batches from the bucket's chunks, through a bounded cache. */
package io.kagami.broker.bucket.read;
