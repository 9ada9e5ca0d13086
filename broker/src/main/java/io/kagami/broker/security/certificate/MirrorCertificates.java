package io.kagami.broker.security.certificate;

import io.kagami.broker.network.check.NodeFinding;
import io.kagami.mirror.MirrorSpec;
import io.kagami.mirror.credentials.MirrorCredentials;
import io.kagami.protocol.security.Certificates;
import io.kagami.protocol.security.ClientSecurity;
import io.kagami.protocol.security.SecurityKeys;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Function;
import java.util.stream.Stream;

/** Reports the problems of each mirror's stores on this broker, and of the certificates that its source presents. Thread-safe; nothing blocks. */
public final class MirrorCertificates implements AutoCloseable {
    private static final Duration SOURCE_INTERVAL = Duration.ofSeconds(30);

    private final MirrorCredentials credentials;
    private final InstantSource clock;
    private final Map<String, Mirror> mirrors = new ConcurrentSkipListMap<>();
    private boolean closed;

    public MirrorCertificates(MirrorCredentials credentials, InstantSource clock) {
        this.credentials = credentials;
        this.clock = clock;
    }

    /** Takes all mirrors of the cluster. */
    public synchronized void follow(Collection<MirrorSpec> specs) {
        Map<String, Map<String, String>> wanted = new HashMap<>();
        for (MirrorSpec spec : specs) {
            // A stored config may be invalid, so the protocol is not parsed.
            if (!closed
                    && spec.configs()
                            .getOrDefault(SecurityKeys.PROTOCOL, "")
                            .toUpperCase(Locale.ROOT)
                            .contains("SSL")) {
                wanted.put(spec.name(), SecurityKeys.select(spec.configs()));
            }
        }
        mirrors.forEach((name, mirror) -> {
            if (!wanted.remove(name, mirror.configs)) {
                mirrors.remove(name).watch.close();
            }
        });
        wanted.forEach((name, configs) -> {
            Mirror mirror = new Mirror(name, configs);
            mirrors.put(name, mirror);
            mirror.watch.start();
        });
    }

    public List<NodeFinding> findings() {
        return mirrors.values().stream()
                .flatMap(mirror -> mirror.findings().stream())
                .toList();
    }

    @Override
    public synchronized void close() {
        closed = true;
        follow(List.of());
    }

    private final class Mirror {
        private final String name;
        private final String owner;
        private final Map<String, String> configs;
        private final ClientSecurity security;
        private final CertificateWatch watch = new CertificateWatch(this::read, this::findings);
        private Instant sourceReadAt = Instant.EPOCH;
        private volatile Certificates stores = new Certificates(List.of(), List.of());
        private volatile NodeFinding unusable;

        Mirror(String name, Map<String, String> configs) {
            this.name = name;
            this.owner = "mirror " + name;
            this.configs = configs;
            this.security = credentials.security(name, configs);
        }

        private void read() {
            try {
                stores = security.certificates();
                unusable = null;
                Instant now = clock.instant();
                if (Duration.between(sourceReadAt, now).abs().compareTo(SOURCE_INTERVAL) >= 0) {
                    sourceReadAt = now;
                    credentials.sourceChains().refresh(name, security, now);
                }
            } catch (RuntimeException e) {
                unusable = CertificateWatch.unusable(owner, e);
            }
        }

        private List<NodeFinding> findings() {
            Instant now = clock.instant();
            Certificates own = new Certificates(stores.chains(), List.of());
            Certificates source = new Certificates(credentials.sourceChains().of(name), stores.trusted());
            return Stream.of(
                            CertificateWatch.describe(own.problems(now).stream(), "key store", owner),
                            CertificateWatch.describe(source.problemsOfServers(now).stream(), "source cluster", owner),
                            Stream.ofNullable(unusable))
                    .flatMap(Function.identity())
                    .map(found -> found.with(NodeFinding.MIRROR, name))
                    .toList();
        }
    }
}
