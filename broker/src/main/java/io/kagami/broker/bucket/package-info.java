/** The continuous backup to a bucket. {@link io.kagami.broker.bucket.Backup} connects its parts on one broker. */
package io.kagami.broker.bucket;
