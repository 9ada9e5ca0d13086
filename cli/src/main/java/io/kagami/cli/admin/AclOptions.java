package io.kagami.cli.admin;

import io.kagami.protocol.Printable;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclNames;
import io.kagami.protocol.acl.AclResource;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The options that name ACLs. Each can be repeated. */
final class AclOptions {
    private static final Set<AclOperation> OPERATIONS =
            EnumSet.complementOf(EnumSet.of(AclOperation.UNKNOWN, AclOperation.ANY));
    private static final Set<AclOperation> MIRROR_OPERATIONS = EnumSet.of(
            AclOperation.ALL,
            AclOperation.CREATE,
            AclOperation.DELETE,
            AclOperation.ALTER,
            AclOperation.DESCRIBE,
            AclOperation.DESCRIBE_CONFIGS,
            AclOperation.ALTER_CONFIGS);

    @Option(
            names = {"--mirror", "--cluster-mirror"},
            paramLabel = "NAME",
            description = "Mirror name, or * for all.")
    private List<String> mirrors = new ArrayList<>();

    @Option(names = "--topic", paramLabel = "NAME", description = "Topic name, or * for all.")
    private List<String> topics = new ArrayList<>();

    @Option(names = "--group", paramLabel = "ID", description = "Group ID, or * for all.")
    private List<String> groups = new ArrayList<>();

    @Option(names = "--transactional-id", paramLabel = "ID", description = "Transactional ID, or * for all.")
    private List<String> transactionalIds = new ArrayList<>();

    @Option(names = "--cluster", description = "The cluster resource.")
    private boolean cluster;

    @Option(
            names = "--resource-pattern-type",
            paramLabel = "TYPE",
            description = "literal (default) or prefixed. Without it, list shows all ACLs that cover the resource.")
    private String patternType;

    @Option(
            names = "--allow-principal",
            paramLabel = "PRINCIPAL",
            description = "Principal to allow, such as User:alice.")
    private List<String> allowed = new ArrayList<>();

    @Option(names = "--deny-principal", paramLabel = "PRINCIPAL", description = "Principal to deny.")
    private List<String> denied = new ArrayList<>();

    @Option(
            names = "--allow-host",
            paramLabel = "HOST",
            description = "IP address or CIDR range of the allowed principals (default: *).")
    private List<String> allowedHosts = new ArrayList<>();

    @Option(
            names = "--deny-host",
            paramLabel = "HOST",
            description = "IP address or CIDR range of the denied principals (default: *).")
    private List<String> deniedHosts = new ArrayList<>();

    @Option(
            names = "--principal",
            paramLabel = "PRINCIPAL",
            description = "With list: only the ACLs that allow or deny this principal.")
    private List<String> principals = new ArrayList<>();

    @Option(
            names = "--operation",
            paramLabel = "NAME",
            description = "Operation, such as Read, Describe, Alter, AlterConfigs or All.")
    private List<String> operations = new ArrayList<>();

    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec;

    private record Resource(AclResource type, String name) {}

    private record Grantee(String principal, String host, AclPermissionType permission) {}

    /** Every combination of resource, principal, host and operation. */
    List<Acl> acls() {
        if (resources().isEmpty() || grantees().isEmpty() || operations.isEmpty() || !principals.isEmpty()) {
            throw usage(
                    "Adding and removing need a resource (--mirror, --topic, --group, --transactional-id or --cluster), --allow-principal or --deny-principal, and --operation.");
        }
        Set<Acl> acls = new TreeSet<>();
        for (Resource resource : resources()) {
            PatternType pattern = resource.type() == AclResource.CLUSTER
                    ? PatternType.LITERAL
                    : pattern().orElse(PatternType.LITERAL);
            for (AclOperation operation :
                    operations(resource.type() == AclResource.CLUSTER_MIRROR ? MIRROR_OPERATIONS : OPERATIONS)) {
                grantees()
                        .forEach(grantee -> acls.add(new Acl(
                                resource.type(),
                                resource.name(),
                                pattern,
                                grantee.principal(),
                                grantee.host(),
                                operation,
                                grantee.permission())));
            }
        }
        acls.forEach(acl -> acl.violation().ifPresent(violation -> {
            throw usage(violation);
        }));
        return List.copyOf(acls);
    }

    /** An absent option matches all ACLs. */
    Predicate<Acl> filter() {
        Optional<PatternType> pattern = pattern();
        List<AclOperation> wanted = operations(OPERATIONS);
        List<Resource> resources = resources();
        List<Grantee> grantees = grantees();
        return acl -> pattern.map(type -> type == acl.pattern()).orElse(true)
                && matches(
                        resources,
                        resource -> resource.type() == acl.type()
                                && (pattern.isEmpty()
                                        ? acl.covers(resource.name())
                                        : acl.name().equals(resource.name())))
                && matches(
                        grantees,
                        grantee -> grantee.principal().equals(acl.principal())
                                && grantee.permission() == acl.permission()
                                && (grantee.host().equals(Acl.WILDCARD)
                                        || grantee.host().equals(acl.host())))
                && matches(principals, acl.principal()::equals)
                && matches(wanted, acl.operation()::equals);
    }

    private static <T> boolean matches(List<T> values, Predicate<T> condition) {
        return values.isEmpty() || values.stream().anyMatch(condition);
    }

    private List<Resource> resources() {
        List<Resource> resources = new ArrayList<>();
        Map.of(
                        AclResource.CLUSTER_MIRROR,
                        mirrors,
                        AclResource.TOPIC,
                        topics,
                        AclResource.GROUP,
                        groups,
                        AclResource.TRANSACTIONAL_ID,
                        transactionalIds)
                .forEach((type, names) -> names.forEach(name -> resources.add(new Resource(type, name))));
        if (cluster) {
            resources.add(new Resource(AclResource.CLUSTER, AclResource.CLUSTER_NAME));
        }
        return resources;
    }

    private List<Grantee> grantees() {
        return Stream.concat(
                        grantees(allowed, allowedHosts, AclPermissionType.ALLOW),
                        grantees(denied, deniedHosts, AclPermissionType.DENY))
                .toList();
    }

    private Stream<Grantee> grantees(List<String> names, List<String> hosts, AclPermissionType permission) {
        if (names.isEmpty() && !hosts.isEmpty()) {
            throw usage("--allow-host needs --allow-principal, and --deny-host needs --deny-principal.");
        }
        return (hosts.isEmpty() ? List.of(Acl.WILDCARD) : hosts)
                .stream().flatMap(host -> names.stream().map(name -> new Grantee(name, host, permission)));
    }

    private Optional<PatternType> pattern() {
        return Optional.ofNullable(patternType)
                .map(text -> constant(
                        "--resource-pattern-type", text, EnumSet.of(PatternType.LITERAL, PatternType.PREFIXED)));
    }

    private List<AclOperation> operations(Set<AclOperation> choices) {
        return operations.stream()
                .flatMap(text -> Stream.of(text.split(",", -1)))
                .map(text -> constant("--operation", text, choices))
                .toList();
    }

    private <E extends Enum<E>> E constant(String option, String text, Set<E> choices) {
        return AclNames.find(text, choices)
                .orElseThrow(() -> usage(option + " must be one of " + choices + ", not '"
                        + Printable.text(Printable.shorten(text)) + "'."));
    }

    private ParameterException usage(String message) {
        return new ParameterException(spec.commandLine(), message);
    }
}
