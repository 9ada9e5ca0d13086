/** Stores kept ranges. Start with {@link io.kagami.broker.mirror.kept.RangeWriter}. */
package io.kagami.broker.mirror.kept;
