package io.kagami.mirror.config;

import io.kagami.mirror.core.TopicSelector;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclNames;
import io.kagami.protocol.acl.AclResource;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;

/** The value of acls.include or acls.exclude: rules of the form {@code type;name;operation;permission;principal;host}, separated by {@code ||}. */
public final class AclRules {
    private static final String SYNTAX = "resourceType;resourceName;operation;permissionType;principal;host";
    private static final int NAME = 1;
    private static final int PRINCIPAL = 4;
    private static final int HOST = 5;
    private static final Set<String> WILDCARDS = Set.of("", "*", ".*");

    /** The conditions of each rule. A wildcard field has none. */
    private final List<List<Predicate<Acl>>> rules;

    private AclRules(List<List<Predicate<Acl>>> rules) {
        this.rules = rules;
    }

    /** Throws IllegalArgumentException with the rest of a sentence that begins with the config key. */
    public static AclRules parse(String text) {
        // The patterns of all rules share the limit of one list.
        TopicSelector.of(patterns(text), List.of());
        return new AclRules(Stream.of(text.split("\\|\\|"))
                .filter(rule -> !rule.isBlank())
                .map(AclRules::conditions)
                .toList());
    }

    /** The names, principals and hosts of the rules. */
    public static List<String> patterns(String text) {
        return Stream.of(text.split("\\|\\|"))
                .map(rule -> rule.split(";"))
                .flatMap(fields -> Stream.of(NAME, PRINCIPAL, HOST)
                        .filter(i -> i < fields.length)
                        .map(i -> fields[i].strip()))
                .filter(field -> !WILDCARDS.contains(field))
                .toList();
    }

    private static List<Predicate<Acl>> conditions(String rule) {
        String[] fields = rule.split(";");
        List<Predicate<Acl>> conditions = new ArrayList<>();
        for (int i = 0; i < fields.length; i++) {
            String field = fields[i].strip();
            if (!matchesEverything(i, field)) {
                conditions.add(
                        switch (i) {
                            case 0 ->
                                constant(
                                        field, EnumSet.complementOf(EnumSet.of(AclResource.CLUSTER_MIRROR)), Acl::type);
                            case NAME -> pattern(field, Acl::name);
                            case 2 ->
                                constant(
                                        field,
                                        EnumSet.complementOf(EnumSet.of(AclOperation.UNKNOWN, AclOperation.ANY)),
                                        Acl::operation);
                            case 3 ->
                                constant(
                                        field,
                                        EnumSet.of(AclPermissionType.ALLOW, AclPermissionType.DENY),
                                        Acl::permission);
                            case PRINCIPAL -> principal(field);
                            case HOST -> pattern(field, Acl::host);
                            default ->
                                throw new IllegalArgumentException("has a rule with too many fields; write " + SYNTAX
                                        + " and separate rules with ||");
                        });
            }
        }
        return conditions;
    }

    /** A resource can be named ANY, so that word is a wildcard only among constants. */
    private static boolean matchesEverything(int position, String field) {
        return WILDCARDS.contains(field) || (position != NAME && position < PRINCIPAL && field.equalsIgnoreCase("ANY"));
    }

    private static <E extends Enum<E>> Predicate<Acl> constant(String field, Set<E> choices, Function<Acl, E> value) {
        E wanted = AclNames.find(field, choices)
                .orElseThrow(() -> new IllegalArgumentException("has \"" + field + "\" where * or one of " + choices
                        + " is expected; write " + SYNTAX + " and separate rules with ||"));
        return acl -> value.apply(acl) == wanted;
    }

    private static Predicate<Acl> principal(String field) {
        if (TopicSelector.plainName(field)) {
            throw new IllegalArgumentException(
                    "has the principal \"" + field + "\" without a type; write User:" + field);
        }
        return pattern(field, Acl::principal);
    }

    /** The exact text also matches, so that User:* selects the ACLs for all users. */
    private static Predicate<Acl> pattern(String field, Function<Acl, String> value) {
        TopicSelector regex = TopicSelector.of(field.equals(TopicSelector.ALL) ? List.of() : List.of(field), List.of());
        return acl -> field.equals(value.apply(acl)) || regex.includes(value.apply(acl));
    }

    public boolean matches(Acl acl) {
        return rules.stream().anyMatch(rule -> rule.stream().allMatch(condition -> condition.test(acl)));
    }

    public boolean matchesAll() {
        return rules.stream().anyMatch(List::isEmpty);
    }

    public boolean isEmpty() {
        return rules.isEmpty();
    }
}
