/** The classic protocol. A {@code ClassicGroup} also holds the offsets of the other protocols, so they build on this package. */
package io.kagami.broker.group.core.classic;
