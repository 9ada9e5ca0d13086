package io.kagami.mirror.core.configs;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** How the overrides of a topic are brought to what the source has, key by key. What may remove records here waits for an operator. */
public final class ConfigRules {
    /** Topic config: whether records that the source lost in an unclean leader election are truncated on the destination too. */
    public static final String UNCLEAN_ELECTION = "mirror.unclean.leader.election.enable";
    /** An alias, which applies where {@link #UNCLEAN_ELECTION} is not set. */
    public static final String UNCLEAN_ELECTION_ALIAS = "mirror.support.unclean.leader.election";

    private static final String CLEANUP = "cleanup.policy";
    public static final String DELETE = "delete";
    public static final String COMPACT = "compact";
    private static final String MIN_LAG = "min.compaction.lag.ms";
    private static final String MAX_LAG = "max.compaction.lag.ms";
    private static final List<String> RETENTION_LIMITS = List.of("retention.ms", "retention.bytes");
    private static final List<String> COMPACTION_DELAYS = List.of(MIN_LAG, "delete.retention.ms");

    private ConfigRules() {}

    /** What becomes of one key that differs. */
    public enum Action {
        APPLY,
        /** It may remove records here: an operator must accept it. */
        HELD,
        /** A topic here can't have it. */
        REFUSED
    }

    /**
     * @param value null: the override is removed
     * @param why of what is not applied, else null
     */
    public record Change(String key, String value, Action action, String why) {}

    /**
     * Keys that differ, in order.
     *
     * @param source overrides of the source
     * @param here overrides of this side
     * @param exclude keys that are not touched
     * @param accepted destructive changes are applied
     * @param defaults value of a key without override here; null when it has none
     * @param problem of a key and value: null, or why a topic here can't have it
     */
    public static List<Change> compare(
            Map<String, String> source,
            Map<String, String> here,
            Predicate<String> exclude,
            boolean accepted,
            UnaryOperator<String> defaults,
            BinaryOperator<String> problem) {
        TreeSet<String> keys = new TreeSet<>(source.keySet());
        keys.addAll(here.keySet());
        keys.removeIf(exclude);
        Transition transition = new Transition(
                key -> here.containsKey(key) ? here.get(key) : defaults.apply(key),
                key -> source.containsKey(key) ? source.get(key) : defaults.apply(key),
                exclude);
        List<Change> changes = new ArrayList<>();
        for (String key : keys) {
            String wanted = source.get(key);
            String is = here.get(key);
            if (wanted == null ? is == null : wanted.equals(is)) {
                continue;
            }
            String bad = wanted == null ? null : problem.apply(key, wanted);
            if (bad != null) {
                changes.add(new Change(key, wanted, Action.REFUSED, bad));
                continue;
            }
            String loss = accepted || !transition.removes(key)
                    ? null
                    : describe(
                            key,
                            transition.before().apply(key),
                            transition.after().apply(key));
            changes.add(new Change(key, wanted, loss == null ? Action.APPLY : Action.HELD, loss));
        }
        return changes;
    }

    public static boolean followsUncleanElection(Map<String, String> overrides) {
        String alias = overrides.getOrDefault(UNCLEAN_ELECTION_ALIAS, "false");
        return Boolean.parseBoolean(
                overrides.getOrDefault(UNCLEAN_ELECTION, alias).trim());
    }

    /**
     * A change from the destination's effective values to the source's. Keys such as {@code segment.ms} and
     * {@code min.cleanable.dirty.ratio} only decide how soon removable records go, so they are never held.
     */
    public record Transition(UnaryOperator<String> before, UnaryOperator<String> after, Predicate<String> excluded) {
        public boolean removes(String key) {
            // A topic cannot have a maximum lag below the minimum lag that is held.
            boolean conflicts = key.equals(MAX_LAG)
                    && compactsMore(MIN_LAG)
                    && bound(after.apply(MAX_LAG)) < bound(before.apply(MIN_LAG));
            return deletesMore(key) || compactsMore(key) || conflicts;
        }

        boolean deletesMore(String key) {
            return key.equals(CLEANUP)
                    ? starts(DELETE) && RETENTION_LIMITS.stream().anyMatch(this::isLimited)
                    : RETENTION_LIMITS.contains(key) && shrinks(key) && mayUse(DELETE);
        }

        boolean compactsMore(String key) {
            return key.equals(CLEANUP)
                    ? starts(COMPACT)
                    : COMPACTION_DELAYS.contains(key) && shrinks(key) && mayUse(COMPACT);
        }

        /** Whether the destination's policy removes records in a way that the source's no longer does. */
        boolean dropsPolicy() {
            return !excluded.test(CLEANUP)
                    && Stream.of(DELETE, COMPACT)
                            .anyMatch(
                                    policy -> has(before.apply(CLEANUP), policy) && !has(after.apply(CLEANUP), policy));
        }

        private boolean isLimited(String key) {
            return bound(after.apply(key)) < Long.MAX_VALUE
                    || (excluded.test(key) && bound(before.apply(key)) < Long.MAX_VALUE);
        }

        private boolean shrinks(String key) {
            return !excluded.test(key) && bound(after.apply(key)) < bound(before.apply(key));
        }

        private boolean starts(String policy) {
            return !excluded.test(CLEANUP) && has(after.apply(CLEANUP), policy) && !has(before.apply(CLEANUP), policy);
        }

        private boolean mayUse(String policy) {
            boolean stays = excluded.test(CLEANUP) || removes(CLEANUP);
            return has(after.apply(CLEANUP), policy) || (stays && has(before.apply(CLEANUP), policy));
        }
    }

    /** Null, or how the change of this key alone may make retention delete more. */
    public static String loss(String key, String before, String after) {
        boolean deletes = key.equals(CLEANUP)
                ? has(after, DELETE) && !has(before, DELETE)
                : RETENTION_LIMITS.contains(key) && bound(after) < bound(before);
        return deletes ? describe(key, before, after) : null;
    }

    private static String describe(String key, String before, String after) {
        return key + " would change from " + before + " to " + after + " and may delete destination records";
    }

    /** A cleanup policy or a limit that removes only what both do. It is {@code first}, as it is spelled, unless that removes more. */
    public static String safer(boolean isPolicy, String first, String second) {
        if (!isPolicy) {
            return bound(first) >= bound(second) ? first : second.trim();
        }
        List<String> common =
                rules(first).stream().filter(rules(second)::contains).toList();
        return common.equals(rules(first)) ? first : String.join(",", common);
    }

    /** Negative is without bound; what is no number is judged elsewhere. */
    public static long bound(String value) {
        try {
            long number = value == null ? -1 : Long.parseLong(value.trim());
            return number < 0 ? Long.MAX_VALUE : number;
        } catch (NumberFormatException e) {
            return Long.MAX_VALUE;
        }
    }

    /** The rules of a {@code cleanup.policy}, in a fixed order. */
    public static List<String> rules(String policy) {
        return Stream.of(COMPACT, DELETE).filter(rule -> has(policy, rule)).toList();
    }

    public static boolean has(String policies, String policy) {
        return policies != null
                && Arrays.stream(policies.split(",", -1)).map(String::trim).anyMatch(policy::equals);
    }
}
