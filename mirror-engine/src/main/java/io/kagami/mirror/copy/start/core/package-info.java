/** Decides which topics a mirror starts, and at which offsets. */
package io.kagami.mirror.copy.start.core;
