package io.kagami.protocol.acl;

import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE_CONFIGS;

import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;

/** The rule of Kafka's StandardAuthorizer for a resource that has ACLs: a DENY overrides any ALLOW, and the default is to deny. */
public final class AclDecision {
    private static final Set<AclOperation> OPERATIONS =
            EnumSet.complementOf(EnumSet.of(AclOperation.UNKNOWN, AclOperation.ANY, AclOperation.ALL));

    private AclDecision() {}

    /** @param acls those that cover the resource and apply to the principal */
    public static boolean allows(List<Acl> acls, String host, AclOperation operation) {
        return allows(acls, host, operation, allow -> true);
    }

    /** @param counts is asked only about an ALLOW that would decide */
    public static boolean allows(List<Acl> acls, String host, AclOperation operation, Predicate<Acl> counts) {
        boolean allowed = false;
        for (Acl acl : acls) {
            if (appliesTo(acl, operation) && AclHosts.matches(acl.host(), host)) {
                if (acl.denies()) {
                    return false;
                }
                allowed = allowed || counts.test(acl);
            }
        }
        return allowed;
    }

    /**
     * Whether the destination allows what the source denies, for some host and operation that the suspect applies to. Both lists are those of one
     * principal and resource.
     */
    public static boolean allowsMore(Acl suspect, List<Acl> source, List<Acl> destination) {
        return hosts(source, destination)
                .filter(host -> AclHosts.matches(suspect.host(), host))
                .anyMatch(host -> OPERATIONS.stream()
                        .anyMatch(operation -> appliesTo(suspect, operation)
                                && allows(destination, host, operation)
                                && !allows(source, host, operation)));
    }

    /**
     * Whether these ACLs let some client do what a DENY of another cluster forbids.
     *
     * @param acls those of all principals that cover the resource
     */
    public static boolean allowsDespite(Acl deny, AclOperation operation, List<Acl> acls) {
        Stream<String> principals = deny.principal().equals(Acl.ANY_USER)
                ? acls.stream().map(Acl::principal).distinct()
                : Stream.of(deny.principal());
        return principals.anyMatch(principal -> {
            List<Acl> own = acls.stream()
                    .filter(acl ->
                            acl.principal().equals(principal) || acl.principal().equals(Acl.ANY_USER))
                    .toList();
            return hosts(List.of(deny), own)
                    .anyMatch(host -> AclHosts.matches(deny.host(), host) && allows(own, host, operation));
        });
    }

    /** The operations of producers and consumers that only the source allows from some host, as in READ/WRITE. Empty if there is none. */
    public static String lostOperations(AclResource type, List<Acl> source, List<Acl> destination) {
        Stream<AclOperation> needed =
                switch (type) {
                    case GROUP -> Stream.of(AclOperation.READ, DESCRIBE);
                    case TRANSACTIONAL_ID -> Stream.of(AclOperation.WRITE, DESCRIBE);
                    default -> Stream.of(AclOperation.READ, AclOperation.WRITE, DESCRIBE);
                };
        List<String> hosts = hosts(source, destination).toList();
        return needed.filter(operation -> hosts.stream()
                        .anyMatch(host -> allows(source, host, operation) && !allows(destination, host, operation)))
                .map(AclOperation::name)
                .collect(Collectors.joining("/"));
    }

    private static Stream<String> hosts(List<Acl> source, List<Acl> destination) {
        List<String> named = Stream.concat(source.stream(), destination.stream())
                .map(Acl::host)
                .toList();
        return AclHosts.samples(named).stream();
    }

    /** An ALLOW of an operation also applies to the describe operation that it implies. */
    public static boolean appliesTo(Acl acl, AclOperation operation) {
        return acl.operation() == operation
                || switch (acl.operation()) {
                    case ALL -> true;
                    case READ, WRITE, DELETE, ALTER -> operation == DESCRIBE && !acl.denies();
                    case ALTER_CONFIGS -> operation == DESCRIBE_CONFIGS && !acl.denies();
                    default -> false;
                };
    }
}
