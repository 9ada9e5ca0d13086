/**
 * Runs long commands as operations. {@link io.kagami.mirror.coordinator.operation.Operations} stores a request in the metadata, runs its command, and
 * stores the result. The command reports its progress to its {@link io.kagami.mirror.coordinator.operation.Operation}.
 */
package io.kagami.mirror.coordinator.operation;
