package io.kagami.broker.core.group;

import java.util.Locale;

/** Which groups with members may change from one protocol to the other (KIP-848); groups without any always may. */
public enum MigrationPolicy {
    BIDIRECTIONAL(true, true),
    /** From classic to consumer only. */
    UPGRADE(true, false),
    /** From consumer to classic only. */
    DOWNGRADE(false, true),
    DISABLED(false, false);

    private final boolean toConsumer;
    private final boolean toClassic;

    MigrationPolicy(boolean toConsumer, boolean toClassic) {
        this.toConsumer = toConsumer;
        this.toClassic = toClassic;
    }

    public boolean toConsumer() {
        return toConsumer;
    }

    public boolean toClassic() {
        return toClassic;
    }

    /** As in group.consumer.migration.policy. */
    public String kafkaName() {
        return name().toLowerCase(Locale.ROOT);
    }
}
