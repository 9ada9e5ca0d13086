/** Finds where a log diverges from the source, and records what a truncation removed. */
package io.kagami.mirror.copy.align.core;
