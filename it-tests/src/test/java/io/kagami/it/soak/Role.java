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
    AUDITOR("statements", 2),
    /** A transactional producer on the source of the prefixed mirror. */
    KIOSK("orders", 3),
    /** A transactional producer that moves to the second Kafka. */
    COURIER("parcels", 2),
    /** A classic group that moves with it. */
    DEPOT("parcels", 2);

    /** Production, which Kagami is the standby of. */
    static final List<Role> ALL = List.of(SHOP, BILLING, WORKERS, TRACKER, TILL, BANK, AUDITOR);

    static final List<Role> PLAIN = List.of(SHOP, BILLING, WORKERS, TRACKER);
    static final List<Role> EXACTLY_ONCE = List.of(TILL, BANK, AUDITOR);
    static final List<Role> REGIONAL = List.of(KIOSK, BILLING);
    static final List<Role> MOVING = List.of(COURIER, DEPOT);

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
