/** The object stores behind {@code bucket.url}. They know nothing of what the objects contain. */
package io.kagami.broker.bucket.store;
