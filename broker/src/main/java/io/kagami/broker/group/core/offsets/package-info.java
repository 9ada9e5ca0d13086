/** Commits, fetches, moves and expiry of committed offsets. */
package io.kagami.broker.group.core.offsets;
