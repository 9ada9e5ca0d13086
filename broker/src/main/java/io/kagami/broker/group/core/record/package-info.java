/** The records of {@code __consumer_offsets}, their bytes and their size on the heap. */
package io.kagami.broker.group.core.record;
