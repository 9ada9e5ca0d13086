/**
 * A move from Kafka to Kafka. {@link io.kagami.mirror.move.core.MoveState} decides on its steps, and {@link MoveRun} takes them on a thread of its own,
 * which waits for each response.
 */
package io.kagami.mirror.move;
