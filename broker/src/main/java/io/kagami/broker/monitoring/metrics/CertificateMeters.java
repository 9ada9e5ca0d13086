package io.kagami.broker.monitoring.metrics;

import io.kagami.mirror.MirrorSpec;
import io.kagami.mirror.credentials.MirrorCredentials;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.security.CertificateExpiry;
import io.kagami.protocol.security.Certificates;
import io.kagami.protocol.security.ClientSecurity;
import io.kagami.protocol.security.SecurityKeys;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** Reports when the certificates of the listeners and of the mirrors' source connections expire. Blocks; one scrape at a time. */
final class CertificateMeters {
    private static final String LISTENER = "kagami_listener_certificate_expiry_timestamp_seconds";
    private static final String MIRROR = "kagami_mirror_certificate_expiry_timestamp_seconds";

    /** Kept between scrapes, so that a store is parsed again only when its file or the mirror's config changes. */
    private record Source(Map<String, String> configs, ClientSecurity security) {}

    private final Supplier<Map<String, CertificateExpiry>> listeners;
    private final Supplier<Collection<MirrorSpec>> mirrors;
    private final MirrorCredentials credentials;
    private final Executor blocking = Tasks.blocking("metrics-certificates");
    private final Lookups<String> lookups = new Lookups<>("certificates", Lookups.TIMEOUT_MS);
    private Map<String, Source> sources = Map.of();

    CertificateMeters(
            Supplier<Map<String, CertificateExpiry>> listeners,
            Supplier<Collection<MirrorSpec>> mirrors,
            MirrorCredentials credentials) {
        this.listeners = listeners;
        this.mirrors = mirrors;
        this.credentials = credentials;
    }

    void collect(Samples samples) {
        listeners.get().forEach((name, expiry) -> add(samples, LISTENER, "listener", name, expiry));
        sources = currentSources();
        Map<String, CertificateExpiry> read = lookups.run(sources.keySet(), name -> CompletableFuture.supplyAsync(
                        sources.get(name).security()::certificates, blocking)
                .thenApply(Certificates::expiry));
        for (String name : sources.keySet()) {
            if (read.containsKey(name)) {
                add(samples, MIRROR, "mirror", name, read.get(name));
            } else {
                samples.add(MIRROR, Double.NaN, "mirror", name, "store", "unknown");
            }
        }
    }

    private Map<String, Source> currentSources() {
        Map<String, Source> current = new HashMap<>();
        for (MirrorSpec mirror : mirrors.get()) {
            Map<String, String> configs = SecurityKeys.select(mirror.configs());
            if (configs.keySet().stream().anyMatch(key -> key.startsWith("ssl."))) {
                Source known = sources.get(mirror.name());
                current.put(
                        mirror.name(),
                        known != null && known.configs().equals(configs)
                                ? known
                                : new Source(configs, credentials.security(mirror.name(), configs)));
            }
        }
        return current;
    }

    private static void add(Samples samples, String metric, String label, String owner, CertificateExpiry expiry) {
        expiry.keyStore().ifPresent(at -> samples.add(metric, seconds(at), label, owner, "store", "keystore"));
        expiry.trustStore().ifPresent(at -> samples.add(metric, seconds(at), label, owner, "store", "truststore"));
    }

    private static double seconds(Instant time) {
        return (double) time.getEpochSecond();
    }
}
