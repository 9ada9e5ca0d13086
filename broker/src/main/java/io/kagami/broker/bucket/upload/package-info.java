/** Uploads the logs that this broker leads. */
package io.kagami.broker.bucket.upload;
