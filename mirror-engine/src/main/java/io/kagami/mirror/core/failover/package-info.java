/** The stored and sent values of a failover, a drain and an undo. */
package io.kagami.mirror.core.failover;
