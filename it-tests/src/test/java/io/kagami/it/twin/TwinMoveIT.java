package io.kagami.it.twin;

import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.junit.jupiter.api.Test;

/** {@code kagami move} from one broker to three, which have other defaults. */
@FullTier
class TwinMoveIT {
    private static final Set<Ability> ACLS = Set.of(Ability.ACLS);
    private static final Set<Ability> TIERED = Set.of(Ability.TIERED_STORAGE);

    @Test
    void from2To2WithAclsAndShortRetention() throws IOException {
        try (Site source = new KafkaSite("2-2-source", "2.8.2", 1, ACLS, Map.of());
                Site target = new KafkaSite(
                        "2-2-target",
                        "2.8.2",
                        3,
                        ACLS,
                        Map.of("log.retention.ms", "60000", "log.retention.bytes", "10000"))) {
            move("2-2", source, target);
        }
    }

    @Test
    void from4To3WithTieredStorageAndAppendTimes() throws IOException {
        try (Site source = new KafkaSite("4-3-source", "4.4.0", 1, TIERED, Map.of());
                Site target = new KafkaSite(
                        "4-3-target",
                        "3.9.1",
                        3,
                        TIERED,
                        Map.of("log.message.timestamp.type", "LogAppendTime", "log.roll.ms", "3600000"))) {
            move("4-3", source, target);
        }
    }

    @Test
    void from3To4WithCompactionAndNoTieredStorage() throws IOException {
        try (Site source = new KafkaSite("3-4-source", "3.9.1", 1, TIERED, Map.of());
                Site target = new KafkaSite(
                        "3-4-target",
                        "4.4.0",
                        3,
                        Set.of(),
                        Map.of(
                                "log.cleanup.policy",
                                "compact",
                                "log.cleaner.delete.retention.ms",
                                "1000",
                                "compression.type",
                                "lz4"))) {
            move("3-4", source, target);
        }
    }

    @Test
    void from4To4WithShareGroupsAndAQuota() throws IOException {
        try (Site source = new KafkaSite("4-4-source", "4.4.0", 1, ACLS, Map.of());
                Site target = new KafkaSite(
                        "4-4-target",
                        "4.4.0",
                        3,
                        ACLS,
                        Map.of("message.max.bytes", "500000", "min.insync.replicas", "2"))) {
            ClientQuotaEntity everyClient =
                    new ClientQuotaEntity(Collections.singletonMap(ClientQuotaEntity.CLIENT_ID, null));
            Fill.get(target.admin()
                    .alterClientQuotas(List.of(new ClientQuotaAlteration(
                            everyClient, List.of(new ClientQuotaAlteration.Op("producer_byte_rate", 1_000_000.0)))))
                    .all());
            move("4-4", source, target);
        }
    }

    private static void move(String name, Site source, Site target) throws IOException {
        Twins twins = new Twins("move-" + name, Moves.abilities(source, target), target);
        twins.generate(source, 0);
        new Moves(name, source, target).finish(twins);
        twins.judge();
    }
}
