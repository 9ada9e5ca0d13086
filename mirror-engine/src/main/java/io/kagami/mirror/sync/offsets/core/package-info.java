/** Decides which group offsets are synced, and how they differ from the source's. */
package io.kagami.mirror.sync.offsets.core;
