/** The objects of a backup: how they are named, written and read. */
package io.kagami.broker.bucket.format;
