/** Connects the mirror engine to the broker. */
package io.kagami.broker.mirror;
