package io.kagami.protocol.security;

import io.kagami.protocol.Layout.Tag;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BinaryOperator;

/**
 * Who can log in after a failover, and where the CLI can try a client file.
 *
 * @param complete false if the source may have further applications
 * @param sourceAllowsAll whether the source is known to have no authorizer
 * @param methods those of the destination's brokers
 * @param sourceMethods the mirror's own, and those of one source broker if its configs are readable
 */
public record LoginReport(
        List<Login> logins,
        boolean complete,
        boolean sourceAllowsAll,
        List<LoginMethod> methods,
        List<LoginMethod> sourceMethods,
        @Tag(0) Renames renames) {
    private static final String PRINCIPALS = "principals";
    private static final int NAMES_MAX = 20;

    /** In order of severity. A state of a later release is read as UNKNOWN. */
    public enum State {
        PROVEN,
        UNKNOWN,
        UNPROVEN,
        LOCKED_OUT
    }

    /**
     * @param cause without the principal; null if the login is proven or was tried
     * @param importAgeMs null unless the user is imported
     */
    public record Login(String principal, State state, @Tag(0) Notice cause, @Tag(1) Long importAgeMs) {}

    /**
     * The names that differ from the source's.
     *
     * @param topicPrefix empty if the topics keep their names
     * @param principals those that the principal map gives to another principal of the source
     */
    public record Renames(String topicPrefix, List<String> principals) {
        public static final Renames NONE = new Renames("", List.of());
    }

    public LoginReport {
        renames = Objects.requireNonNullElse(renames, Renames.NONE);
    }

    public LoginReport withRenames(Renames other) {
        return new LoginReport(logins, complete, sourceAllowsAll, methods, sourceMethods, other);
    }

    public long count(State state) {
        return logins.stream().filter(login -> login.state() == state).count();
    }

    /** One for all logins with the same state and cause. */
    public List<MirrorFinding> findings() {
        Map<Map.Entry<Severity, Notice>, List<String>> groups = new LinkedHashMap<>();
        for (Login login : logins) {
            if (login.cause() != null) {
                Severity severity = login.state() == State.LOCKED_OUT ? Severity.ERROR : Severity.WARNING;
                groups.computeIfAbsent(Map.entry(severity, login.cause()), key -> new ArrayList<>())
                        .add(login.principal());
            }
        }
        List<MirrorFinding> findings = new ArrayList<>();
        groups.forEach((key, principals) ->
                findings.add(FindingKind.LOGINS.of(key.getKey(), key.getValue().with(PRINCIPALS, names(principals)))));
        return findings;
    }

    public static String names(Collection<String> principals) {
        return Printable.list(principals, Printable::of, NAMES_MAX);
    }

    /** Replaces the logins of the tried principals. Of several attempts by one principal, the worst counts. */
    public LoginReport withTried(List<Login> tried) {
        Map<String, Login> all = new TreeMap<>();
        tried.forEach(
                login -> all.merge(login.principal(), login, BinaryOperator.maxBy(Comparator.comparing(Login::state))));
        logins.forEach(login ->
                all.merge(login.principal(), login, (attempt, known) -> stands(known, attempt) ? known : attempt));
        return new LoginReport(List.copyOf(all.values()), complete, sourceAllowsAll, methods, sourceMethods, renames);
    }

    /** An inconclusive attempt does not refute a lock-out, and a file need not name all groups and transactional IDs of its application. */
    private boolean stands(Login known, Login attempt) {
        return attempt.state() == State.PROVEN
                ? !sourceAllowsAll && known.cause() != null && known.cause().is(StatusCode.LOGIN_RIGHTS_MISSING)
                : attempt.state() == State.UNPROVEN && known.state() == State.LOCKED_OUT;
    }
}
