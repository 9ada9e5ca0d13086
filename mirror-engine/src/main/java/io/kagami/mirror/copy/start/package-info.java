/** Starts topics, by a command or by discovery. */
package io.kagami.mirror.copy.start;
