package io.kagami.mirror.core.config;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/** How the overrides of a topic are brought to what the source has, key by key. What may remove records here waits for an operator. */
public final class ConfigRules {
    /** Topic config: whether records that the source lost in an unclean leader election are truncated on the destination too. */
    public static final String UNCLEAN_ELECTION = "mirror.unclean.leader.election.enable";
    /** An alias, which applies where {@link #UNCLEAN_ELECTION} is not set. */
    public static final String UNCLEAN_ELECTION_ALIAS = "mirror.support.unclean.leader.election";

    private static final String CLEANUP = "cleanup.policy";
    private static final String DELETE = "delete";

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
            String before = is == null ? defaults.apply(key) : is;
            String after = wanted == null ? defaults.apply(key) : wanted;
            String loss = accepted ? null : loss(key, before, after);
            changes.add(new Change(key, wanted, loss == null ? Action.APPLY : Action.HELD, loss));
        }
        return changes;
    }

    public static boolean followsUncleanElection(Map<String, String> overrides) {
        String alias = overrides.getOrDefault(UNCLEAN_ELECTION_ALIAS, "false");
        return Boolean.parseBoolean(
                overrides.getOrDefault(UNCLEAN_ELECTION, alias).trim());
    }

    /** Null, or how the change may remove records. */
    static String loss(String key, String before, String after) {
        boolean retention = key.equals("retention.ms") || key.equals("retention.bytes");
        if (retention && bound(after) < bound(before)) {
            return key + " would change from " + before + " to " + after + " and may delete destination records";
        }
        if (key.equals(CLEANUP) && deletes(after) && !deletes(before)) {
            return "cleanup.policy would change from " + before + " to " + after
                    + " and may delete destination records";
        }
        return null;
    }

    /** Negative is without bound; what is no number is judged elsewhere. */
    private static long bound(String value) {
        try {
            long number = value == null ? -1 : Long.parseLong(value.trim());
            return number < 0 ? Long.MAX_VALUE : number;
        } catch (NumberFormatException e) {
            return Long.MAX_VALUE;
        }
    }

    private static boolean deletes(String policy) {
        return policy != null
                && Arrays.stream(policy.split(",", -1)).map(String::trim).anyMatch(DELETE::equals);
    }
}
