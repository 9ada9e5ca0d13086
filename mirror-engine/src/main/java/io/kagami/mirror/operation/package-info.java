/**
 * Runs long commands as operations. {@link io.kagami.mirror.operation.Operations} stores a request in the metadata, runs its command, and
 * stores the result. A command selects its topics, and then lets a {@link io.kagami.mirror.operation.Runner} observe, decide and act.
 */
package io.kagami.mirror.operation;
