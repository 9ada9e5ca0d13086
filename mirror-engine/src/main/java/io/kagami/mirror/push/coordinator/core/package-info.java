/** The decisions of a handover, without clock, I/O or threads. */
package io.kagami.mirror.push.coordinator.core;
