package io.kagami.mirror.sync.quotas;

import io.kagami.mirror.Texts;
import io.kagami.mirror.ports.LocalQuotas;
import io.kagami.mirror.source.SourceSecurity;
import io.kagami.protocol.client.admin.ClientQuota;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apache.kafka.common.quota.ClientQuotaEntity;

/**
 * The comparison of a source's quotas with the destination's.
 *
 * @param changes what the sync stores; a null value removes its quota
 * @param differences what remains afterwards
 */
record QuotaPlan(Map<ClientQuota, Double> changes, List<Notice> differences) {
    /** No application works below these rates, or after a reduction by this factor. */
    private static final double BYTE_RATE_MIN = 1024;

    private static final double REQUEST_PERCENTAGE_MIN = 1;
    private static final double FENCE_FACTOR = 100;

    static QuotaPlan of(SourceSecurity.Quotas source, LocalQuotas local, boolean syncs) {
        Map<ClientQuota, LocalQuotas.Stored> destination = local.all();
        List<ClientQuota> quotas = Stream.concat(source.values().keySet().stream(), destination.keySet().stream())
                .distinct()
                .filter(quota -> !limitsMirror(quota))
                .toList();
        boolean frozen = local.isFrozen(source.clusterId());
        boolean anyEqual = false;
        Map<ClientQuota, Double> changes = new HashMap<>();
        Map<StatusCode, Set<String>> remaining = new TreeMap<>();
        for (ClientQuota quota : quotas) {
            Double wanted = source.values().get(quota);
            LocalQuotas.Stored stored = destination.get(quota);
            Double actual = stored == null ? null : stored.value();
            if (Objects.equals(wanted, actual)) {
                anyEqual = true;
                continue;
            }
            StatusCode obstacle;
            if (wanted != null && !local.canEnforce(quota, wanted)) {
                obstacle = StatusCode.QUOTAS_UNSUPPORTED;
            } else if (stored != null && !source.clusterId().equals(stored.source())) {
                obstacle = StatusCode.QUOTAS_KEPT;
            } else if (frozen) {
                obstacle = StatusCode.QUOTAS_FROZEN;
            } else if (wanted != null && isFence(quota, wanted, actual)) {
                obstacle = StatusCode.QUOTA_FENCES;
            } else if (!syncs) {
                obstacle = StatusCode.QUOTAS_DIFFER;
            } else {
                changes.put(quota, wanted);
                anyEqual |= wanted != null;
                continue;
            }
            remaining
                    .computeIfAbsent(obstacle, code -> new TreeSet<>())
                    .add(quota + " (source " + text(wanted) + ", destination " + text(actual) + ")");
        }
        List<Notice> differences = new ArrayList<>();
        remaining.forEach((code, texts) -> differences.add(
                code.of("quotas", Texts.some(List.copyOf(texts))).with("count", texts.size())));
        int brokers = local.brokers();
        if ((anyEqual || remaining.containsKey(StatusCode.QUOTAS_DIFFER)) && source.brokers() != brokers) {
            differences.add(StatusCode.QUOTAS_PER_BROKER.of(
                    "source",
                    source.brokers(),
                    "destination",
                    brokers,
                    "percent",
                    100 * brokers / Math.max(1, source.brokers())));
        }
        return new QuotaPlan(changes, differences);
    }

    /** Such a quota protects its own cluster from a mirror, and concerns no application. */
    private static boolean limitsMirror(ClientQuota quota) {
        return quota.entity().getOrDefault(ClientQuotaEntity.CLIENT_ID, "").startsWith("kagami-mirror-");
    }

    /** Operators also stop writers before a move begins, when only the value shows the intent. */
    private static boolean isFence(ClientQuota quota, double wanted, Double actual) {
        return (quota.key().equals("request_percentage") && wanted < REQUEST_PERCENTAGE_MIN)
                || (quota.key().endsWith("_byte_rate") && wanted < BYTE_RATE_MIN)
                || (actual != null && wanted * FENCE_FACTOR <= actual);
    }

    private static String text(Double value) {
        return value == null ? "none" : ClientQuota.text(value);
    }
}
