/** Implements the mirror engine's ports to the metadata, logs, groups and ACLs. */
package io.kagami.broker.mirror.ports;
