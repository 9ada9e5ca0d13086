/**
 * The proof that applications have left a topic, which a move, a drain, a push and an undo need before they switch. {@link
 * io.kagami.protocol.use.TopicUse} decides from readings that its caller takes, and a {@link io.kagami.protocol.use.WriteHistory} tells it how the producers
 * have written before.
 */
package io.kagami.protocol.use;
