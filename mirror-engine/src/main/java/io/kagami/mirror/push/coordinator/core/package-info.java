/** The steps that begin a push and hand it over, and the decisions between them, without clock, I/O or threads. */
package io.kagami.mirror.push.coordinator.core;
