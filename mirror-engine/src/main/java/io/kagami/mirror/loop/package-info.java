/** The thread that owns a mirror's state, and the helpers that sequence asynchronous work on it. */
package io.kagami.mirror.loop;
