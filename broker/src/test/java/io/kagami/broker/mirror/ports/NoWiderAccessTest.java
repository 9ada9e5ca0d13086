package io.kagami.broker.mirror.ports;

import static io.kagami.protocol.acl.AclResource.CLUSTER;
import static io.kagami.protocol.acl.AclResource.GROUP;
import static io.kagami.protocol.acl.AclResource.TOPIC;
import static io.kagami.protocol.acl.AclResource.TRANSACTIONAL_ID;
import static org.apache.kafka.common.acl.AclOperation.ALL;
import static org.apache.kafka.common.acl.AclOperation.ALTER_CONFIGS;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE_CONFIGS;
import static org.apache.kafka.common.acl.AclOperation.READ;
import static org.apache.kafka.common.acl.AclOperation.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.core.security.Authorizer;
import io.kagami.broker.metadata.core.SecurityChange.AclsChanged;
import io.kagami.broker.mirror.ports.AclHistory.Mirror;
import io.kagami.broker.mirror.ports.AclHistory.Source;
import io.kagami.mirror.sync.acls.AccessReport;
import io.kagami.mirror.sync.acls.core.AccessComparison;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclDecision;
import io.kagami.protocol.acl.AclHosts;
import io.kagami.protocol.acl.AclOwners;
import io.kagami.protocol.acl.AclResource;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Draws ACLs, settings, filters and histories of two mirrors, and compares every decision with that of Kafka's authorizer on the source.
 * {@code -Dseeds} runs more seeds, and {@code -Dseed} one.
 */
@Tag("sampled")
class NoWiderAccessTest {
    private static final int STEPS = 24;
    private static final List<String> NAMES = List.of("a", "ab", "abc", "b");
    private static final List<String> USERS = List.of("User:ann", "User:bob", "User:root");
    private static final List<String> HOSTS = List.of("10.0.0.1", "10.0.0.2", "10.0.1.1", "192.168.0.1");
    private static final List<AclOperation> OPERATIONS = List.of(READ, WRITE, DESCRIBE, DESCRIBE_CONFIGS);
    private static final List<String> FILTERS =
            List.of("", "GROUP", "CLUSTER", "TOPIC;a.*", "*;*;*;DENY", "*;*;*;ALLOW", "*;*;READ", "*;*;*;*;User:bob");

    private enum Cause {
        SUPER_USER,
        NO_ACL,
        EXTRA_ALLOW,
        MISSING_DENY
    }

    private record Request(String principal, InetAddress host, AclOperation operation, AclResource type, String name) {
        boolean matches(Acl acl) {
            return acl.type() == type
                    && acl.covers(name)
                    && (acl.principal().equals(principal) || acl.principal().equals(Acl.ANY_USER))
                    && AclHosts.matches(acl.host(), host.getHostAddress())
                    && AclDecision.appliesTo(acl, operation);
        }
    }

    private final Set<Cause> seen = EnumSet.noneOf(Cause.class);
    private Random random;

    @Test
    void withDefaultFiltersAndOneSourceTheDestinationNeverAllowsMore() throws UnknownHostException {
        runSeeds(true);

        assertThat(seen).isEmpty();
    }

    @Test
    void otherwiseAVerificationNamesTheCause() throws UnknownHostException {
        runSeeds(false);

        if (System.getProperty("seed") == null) {
            assertThat(seen).containsExactly(Cause.values());
        }
    }

    private void runSeeds(boolean plain) throws UnknownHostException {
        long first = Long.getLong("seed", 1);
        long count = System.getProperty("seed") != null
                ? 1
                : Long.getLong("seeds", Boolean.getBoolean("test.full") ? 100 : 30);
        for (long seed = first; seed < first + count; seed++) {
            random = new Random(new SplittableRandom(seed).nextLong());
            try {
                run(plain);
            } catch (AssertionError e) {
                throw new AssertionError("-Dseed=" + seed + ": " + e.getMessage(), e);
            }
        }
    }

    /** @param plain one source, default filters, equal authorizer settings and no ACL from a client */
    private void run(boolean plain) throws UnknownHostException {
        Source one = source("one");
        Source other = plain || random.nextBoolean() ? one : source("other");
        List<Mirror> mirrors = List.of(
                new Mirror("first", one, plain ? "" : pick(FILTERS)),
                new Mirror("second", other, plain ? "" : pick(FILTERS)));
        Source settings = plain ? one : source("destination");
        AclHistory history = new AclHistory(new Authorizer(settings.superUsers(), settings.allowIfNoAcl()));
        for (int step = 0; step < STEPS; step++) {
            Mirror mirror = pick(mirrors);
            Set<Acl> acls = mirror.source().acls();
            switch (random.nextInt(8)) {
                case 0, 1 -> history.start(mirror, pick(NAMES));
                case 2 -> history.stop(mirror, pick(NAMES));
                case 3 -> history.delete(mirror);
                case 4 -> acls.addAll(List.of(acl(), acl(), acl()));
                case 5 -> acls.removeIf(acl -> random.nextInt(3) == 0);
                case 6 -> history.sync(mirror);
                default -> {
                    if (!plain) {
                        history.apply(new AclsChanged(AclOwners.MANUAL, List.of(acl()), List.of()));
                    }
                }
            }
            // The other mirror may be unable to sync.
            if (random.nextInt(2) == 0) {
                history.sync(mirror);
                check(history, mirror, plain);
            }
        }
    }

    private Source source(String clusterId) {
        Set<Acl> acls = new TreeSet<>(
                Stream.generate(this::acl).limit(random.nextInt(12)).toList());
        return new Source(
                clusterId,
                acls,
                random.nextBoolean() ? Set.of("User:root") : Set.of(),
                random.nextBoolean(),
                random.nextBoolean());
    }

    private Acl acl() {
        AclResource type = pick(List.of(TOPIC, TOPIC, TOPIC, GROUP, TRANSACTIONAL_ID, CLUSTER));
        int shape = type == CLUSTER ? -1 : random.nextInt(4);
        return new Acl(
                type,
                shape < 0 ? AclResource.CLUSTER_NAME : shape == 0 ? Acl.WILDCARD : pick(NAMES),
                shape == 1 ? PatternType.PREFIXED : PatternType.LITERAL,
                random.nextInt(4) == 0 ? Acl.ANY_USER : pick(USERS),
                pick(List.of("*", "*", "*", "10.0.0.1", "10.0.0.0/24", "10.0.0.0/8")),
                pick(List.of(ALL, READ, READ, WRITE, DESCRIBE, ALTER_CONFIGS)),
                random.nextInt(3) == 0 ? AclPermissionType.DENY : AclPermissionType.ALLOW);
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private void check(AclHistory history, Mirror mirror, boolean plain) throws UnknownHostException {
        Set<String> topics = history.topicsOf(mirror);
        if (topics.isEmpty()) {
            return;
        }
        Source source = mirror.source();
        KafkaAuthorizer kafka =
                new KafkaAuthorizer(source.acls(), source.superUsers(), source.allowIfNoAcl(), source.matchesRanges());
        AccessComparison found = history.compare(mirror);
        AccessReport report = history.report(mirror);
        String printed = report.differences() + " " + report.warnings();
        if (plain) {
            assertThat(List.of(found.extraAllows(), found.revokedAllows(), found.missingDenies(), found.unprotected()))
                    .as("a false alarm")
                    .allSatisfy(named -> assertThat(named).isEmpty());
        }
        for (Request request : requests(topics)) {
            Authorizer.Client client =
                    new Authorizer.Client(request.principal(), request.host().getHostAddress());
            if (history.allows(client, request.operation(), request.type(), request.name())
                    && !kafka.allows(
                            request.principal(), request.host(), request.operation(), request.type(), request.name())) {
                assertThat(plain).as("only the destination allows %s", request).isFalse();
                seen.add(causeOf(request, found, printed)
                        .orElseThrow(() -> new AssertionError("Nothing explains " + request + " in " + printed)));
            }
        }
    }

    private static List<Request> requests(Set<String> topics) throws UnknownHostException {
        List<Request> requests = new ArrayList<>();
        List<String> others =
                Stream.concat(NAMES.stream(), Stream.of("ax", "abcx", "x")).toList();
        for (String principal :
                Stream.concat(USERS.stream(), Stream.of("User:nobody")).toList()) {
            for (String address : HOSTS) {
                InetAddress host = InetAddress.getByAddress(NetUtil.createByteArrayFromIpAddressString(address));
                for (AclOperation operation : OPERATIONS) {
                    topics.forEach(topic -> requests.add(new Request(principal, host, operation, TOPIC, topic)));
                    requests.add(new Request(principal, host, operation, CLUSTER, AclResource.CLUSTER_NAME));
                    for (AclResource type : List.of(GROUP, TRANSACTIONAL_ID)) {
                        others.forEach(name -> requests.add(new Request(principal, host, operation, type, name)));
                    }
                }
            }
        }
        return requests;
    }

    private static Optional<Cause> causeOf(Request request, AccessComparison found, String printed) {
        Predicate<Acl> named = acl -> request.matches(acl) && printed.contains(acl.toString());
        if (found.superUsers().contains(request.principal())) {
            return Optional.of(Cause.SUPER_USER).filter(cause -> printed.contains(request.principal()));
        }
        if (Stream.concat(found.extraAllows().stream(), found.revokedAllows().stream())
                .anyMatch(named)) {
            return Optional.of(Cause.EXTRA_ALLOW);
        }
        if (found.missingDenies().stream().anyMatch(named)) {
            return Optional.of(Cause.MISSING_DENY);
        }
        return Stream.concat(found.unprotected().stream(), found.withoutAcls().stream())
                .filter(open -> open.type() == request.type() && printed.contains(open.toString()))
                .filter(open -> open.others()
                        ? request.name().startsWith(open.name())
                        : request.name().equals(open.name()))
                .findFirst()
                .map(open -> Cause.NO_ACL);
    }
}
