/** Looks after the objects in the bucket: deletes the expired ones, finds the lost ones, and reads them for repairs. */
package io.kagami.broker.bucket.collect;
