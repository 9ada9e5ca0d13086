/** Compares the batches of a replica with those of the source. */
package io.kagami.mirror.inspect.core;
