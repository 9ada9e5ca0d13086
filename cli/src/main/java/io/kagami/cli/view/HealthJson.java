package io.kagami.cli.view;

import io.kagami.protocol.JsonText.IfSet;
import io.kagami.protocol.status.MirrorHealth;
import io.kagami.protocol.status.StoredFailover;
import java.util.List;

/** The keys of a mirror's health, which several {@code --json} outputs have. */
public record HealthJson(
        NoticeJson sourceState,
        List<NoticeJson> notes,
        @IfSet CutFacts.StatusJson cut,
        @IfSet StoredFailover failover) {
    /** Null for null. */
    public static HealthJson of(MirrorHealth health) {
        return health == null
                ? null
                : new HealthJson(
                        NoticeJson.of(health.source()),
                        NoticeJson.of(health.notes()),
                        CutFacts.json(health.cut()),
                        health.failover());
    }
}
