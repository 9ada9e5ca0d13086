/** Decides what to upload of a log, and which head may be proposed for it. */
package io.kagami.broker.bucket.upload.core;
