/** Syncs the offsets of the source's groups, and stores what it knows about them. */
package io.kagami.mirror.sync.offsets;
