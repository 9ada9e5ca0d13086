/** Measures how far a mirror partition is behind, in records and in time. */
package io.kagami.mirror.copy.lag.core;
