package io.kagami.it.soak;

import java.util.List;
import java.util.Locale;

/** The applications. Each one's name is also its client ID, group ID and transactional ID. */
enum Role {
    /** An idempotent producer. */
    SHOP("orders", 3),
    /** A group with the consumer protocol. */
    BILLING("orders", 3),
    /** A share group. */
    WORKERS("orders", 3),
    /** The producer of the offloading topic. */
    TRACKER("events", 1),
    /** Writes each transaction to both partitions, and aborts some. */
    TILL("payments", 2),
    /** Turns each payment into exactly one statement, and aborts some attempts. */
    BANK("payments", 2),
    /** A classic group. */
    AUDITOR("statements", 2);

    static final List<Role> ALL = List.of(values());
    static final List<Role> PLAIN = List.of(SHOP, BILLING, WORKERS, TRACKER);
    static final List<Role> EXACTLY_ONCE = List.of(TILL, BANK, AUDITOR);

    final String topic;
    final int partitions;

    Role(String topic, int partitions) {
        this.topic = topic;
        this.partitions = partitions;
    }

    String id() {
        return name().toLowerCase(Locale.ROOT);
    }
}
