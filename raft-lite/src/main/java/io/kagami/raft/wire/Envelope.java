package io.kagami.raft.wire;

import io.kagami.raft.Node;
import java.util.UUID;

/**
 * A message and its origin.
 *
 * @param sender with its current address, which is how nodes learn addresses
 * @param groupId null while the sender belongs to no group
 * @param clusterId null if the sender does not know it
 */
public record Envelope(Node sender, UUID groupId, String clusterId, Message message) {}
