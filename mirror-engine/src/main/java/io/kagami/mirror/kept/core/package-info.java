/** The kept items, and the rules by which they expire. Nothing here has a clock, I/O or threads. */
package io.kagami.mirror.kept.core;
