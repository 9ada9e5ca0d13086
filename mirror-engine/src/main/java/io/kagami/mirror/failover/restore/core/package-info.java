/** The decisions of a restore, without clock, I/O or threads. */
package io.kagami.mirror.failover.restore.core;
