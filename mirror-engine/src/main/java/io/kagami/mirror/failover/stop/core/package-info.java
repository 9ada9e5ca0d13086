/** The decisions of a drain, without clock, I/O or threads. */
package io.kagami.mirror.failover.stop.core;
