package io.kagami.broker.security.core;

import io.kagami.mirror.core.TopicSelector;
import io.kagami.mirror.core.acls.SourceLogins;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.Printable;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.security.Certificates.Validity;
import io.kagami.protocol.security.LoginMethod;
import io.kagami.protocol.security.LoginPlugins;
import io.kagami.protocol.security.LoginReport;
import io.kagami.protocol.security.LoginReport.Login;
import io.kagami.protocol.security.LoginReport.State;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides who can log in after a failover. An application is a principal with a right on a mirrored topic. It is locked out only if no listener can
 * admit it on every broker, or if it would have no right. Only a recent import proves a login, because no request reveals a password.
 */
public final class LoginReview {
    /** A password that has changed since the import stays invisible. */
    static final long IMPORT_AGE_MAX_MS = 24 * 3_600_000;

    /** Stands for the principals in a cause, which {@link LoginReport#findings} fills in. */
    private static final String PRINCIPALS = "";

    /**
     * @param offers those of the brokers that have reported
     * @param silent the active brokers that have not
     * @param importAgesMs by user
     * @param formerUsers those that are known to have come from this source
     * @param foreignUsers those that are imported for another source
     * @param otherClusters by user, the ID of the other cluster that its credentials are known to have come from
     * @param deletedUsers those that were imported from this source, and no longer exist here
     */
    public record Destination(
            List<LoginOffer> offers,
            List<Integer> silent,
            Map<String, Long> importAgesMs,
            Set<String> formerUsers,
            Set<String> foreignUsers,
            Map<String, String> otherClusters,
            Predicate<String> deletedUsers) {}

    private final SourceLogins source;
    private final Destination destination;
    private final TopicSelector excluded;
    private final Map<String, List<String>> users;

    /** The source's; empty if they are unknown. */
    private final List<LoginMethod> methods;

    private final Set<Integer> nodes = new TreeSet<>();
    private final Set<String> ownPrincipals = new HashSet<>();
    private final Set<String> applications = new TreeSet<>();

    public LoginReview(SourceLogins source, Destination destination, TopicSelector excluded) {
        this.source = source;
        this.destination = destination;
        this.excluded = excluded;
        this.users = Objects.requireNonNullElse(source.users(), Map.of());
        this.methods = shownMethods(source);
        for (LoginOffer offer : destination.offers()) {
            nodes.add(offer.method().node());
            if (source.ownName() != null) {
                ownPrincipals.add(source.ownName().principal(offer.method()));
            }
        }
        applications.addAll(Objects.requireNonNullElse(source.grantees(), source.destinationGrantees()));
        if (applications.remove(Acl.ANY_USER)) {
            users.keySet().forEach(user -> applications.add("User:" + user));
        }
        applications.removeIf(principal ->
                isExempt(principal) || (Acl.isUser(principal) && !existsOnSource(SourceLogins.userOf(principal))));
    }

    /** If the mirror has logged in although no listener authenticates, a gateway does that, and the listeners say nothing about the clients. */
    private static List<LoginMethod> shownMethods(SourceLogins source) {
        List<LoginMethod> listed = Objects.requireNonNullElse(source.methods(), List.of());
        boolean behindGateway = source.ownMethod().protocol().startsWith("SASL")
                && listed.stream().noneMatch(LoginMethod::authenticates);
        return behindGateway ? List.of() : listed;
    }

    private boolean isExempt(String principal) {
        return ownPrincipals.contains(principal) || SourceLogins.isExempt(principal, source.ownName(), excluded);
    }

    /** ACLs outlive their users. */
    private boolean existsOnSource(String user) {
        return methods.isEmpty()
                || users.containsKey(user)
                || methods.stream().anyMatch(method -> mayUse(user, method));
    }

    private boolean mayUse(String user, LoginMethod method) {
        return (method.isScram() && !method.hasPlugin() && source.users() != null)
                ? users.getOrDefault(user, List.of()).contains(method.mechanism())
                : LoginOffer.mayName(method, user);
    }

    /** False if neither cluster shows a sign of logins, or if all users are excluded. */
    private boolean applies() {
        return !excluded.includes("")
                && (source.ownMethod().authenticates()
                        || !users.isEmpty()
                        || methods.stream().anyMatch(LoginMethod::authenticates)
                        || destination.offers().stream()
                                .anyMatch(offer -> offer.method().authenticates())
                        || !applications.isEmpty());
    }

    public LoginReport report() {
        // Only SCRAM users can be listed, so a right for everyone hides the other applications.
        boolean complete = source.users() != null
                && source.grantees() != null
                && (!source.grantees().contains(Acl.ANY_USER)
                        || (!methods.isEmpty()
                                && methods.stream()
                                        .filter(LoginMethod::authenticates)
                                        .allMatch(method -> method.isScram() && !method.hasPlugin())));
        return new LoginReport(
                applications.stream().map(this::judge).toList(),
                complete || !applies(),
                !source.authorizer(),
                destination.offers().stream().map(LoginOffer::method).toList(),
                Stream.concat(Stream.of(source.ownMethod()), methods.stream()).toList(),
                LoginReport.Renames.NONE);
    }

    private Login judge(String principal) {
        String user = SourceLogins.userOf(principal);
        if (!Acl.isUser(principal) && !isOffered(offer -> offer.method().hasBuilder())) {
            return new Login(
                    principal, State.LOCKED_OUT, StatusCode.LOGIN_IMPOSSIBLE.of("principals", PRINCIPALS), null);
        }
        Long ageMs = destination.importAgesMs().get(user);
        Optional<Notice> obstacle = (mechanisms(user).isEmpty() ? obstacle(user) : scramObstacle(user))
                .or(() -> source.users() == null ? otherCluster(user) : Optional.empty())
                .or(() -> hasRights(principal) || source.superUsers().contains(principal)
                        ? Optional.empty()
                        : Optional.of(StatusCode.LOGIN_WITHOUT_RIGHTS.of("principals", PRINCIPALS)));
        if (obstacle.isPresent()) {
            return new Login(
                    principal, isKnownApplication(user) ? State.LOCKED_OUT : State.UNPROVEN, obstacle.get(), ageMs);
        }
        return Optional.ofNullable(source.missingRights().get(principal))
                .map(rights -> StatusCode.LOGIN_RIGHTS_MISSING.of(
                        "principals", PRINCIPALS, "rights", String.join(", ", rights)))
                .or(() -> missingPassword(user))
                .or(() -> doubt(user, ageMs)
                        .map(reason -> StatusCode.LOGIN_UNPROVEN.of("principals", PRINCIPALS, "reason", reason)))
                .map(cause -> new Login(principal, State.UNPROVEN, cause, ageMs))
                .orElse(new Login(principal, State.PROVEN, null, ageMs));
    }

    /** Without the source's users, a missing one looks like a client with a token or a certificate. */
    private Optional<Notice> missingPassword(String user) {
        List<LoginOffer> withPasswords = destination.offers().stream()
                .filter(offer -> offer.users() != null)
                .toList();
        return source.users() == null
                        && !withPasswords.isEmpty()
                        && withPasswords.stream().noneMatch(offer -> offer.mayAdmit(user))
                ? Optional.of(StatusCode.LOGIN_WITHOUT_PASSWORD.of("principals", PRINCIPALS))
                : Optional.empty();
    }

    /** False if a listing that is unknown could show that the user has no right, or no way to log in, on the source either. */
    private boolean isKnownApplication(String user) {
        return source.grantees() != null
                && !isDeletedOnBothSides(user)
                && (!methods.isEmpty() || users.containsKey(user) || mayUse(user, source.ownMethod()));
    }

    /** The source hides its PLAIN users, so it may still have one of that name. More likely, only the ACL is left. */
    private boolean isDeletedOnBothSides(String user) {
        return source.users() != null
                && !users.containsKey(user)
                && destination.deletedUsers().test(user);
    }

    private boolean hasRights(String principal) {
        return source.destinationGrantees().contains(principal)
                || source.destinationGrantees().contains(Acl.ANY_USER);
    }

    /** The SCRAM mechanisms that the user can use on the source. */
    private List<String> mechanisms(String user) {
        return users.getOrDefault(user, List.of()).stream()
                .filter(mechanism -> methods.isEmpty()
                        || methods.stream()
                                .anyMatch(method -> method.mechanism().equals(mechanism)))
                .sorted()
                .toList();
    }

    private boolean fitsSource(LoginOffer offer) {
        return methods.isEmpty() || methods.stream().anyMatch(offer.method()::fits);
    }

    /** Whether the source's principals may differ from the names with which its clients log in. */
    private boolean mayBeRenamed() {
        return methods.isEmpty() || methods.stream().anyMatch(LoginMethod::hasBuilder);
    }

    private Optional<Notice> obstacle(String user) {
        return unless(
                offer -> fitsSource(offer)
                        && (offer.mayAdmit(user)
                                || (mayBeRenamed() && offer.method().hasBuilder())),
                StatusCode.LOGIN_IMPOSSIBLE.of("principals", PRINCIPALS));
    }

    private Optional<Notice> scramObstacle(String user) {
        if (isOffered(offer -> offer.method().mechanism().equals("PLAIN")
                && fitsSource(offer)
                && offer.users() != null
                && offer.mayAdmit(user))) {
            return Optional.empty();
        }
        List<String> mechanisms = mechanisms(user);
        String names = String.join(" or ", mechanisms);
        String needed = methods.isEmpty()
                ? names
                : texts(methods.stream()
                        .filter(method -> mechanisms.contains(method.mechanism()))
                        .toList());
        Predicate<LoginOffer> fits =
                offer -> fitsSource(offer) && mechanisms.contains(offer.method().mechanism());
        return unless(fits, StatusCode.LOGIN_NOT_OFFERED.of("methods", needed))
                .or(() -> unless(
                        fits.and(offer -> offer.mayAdmit(user)),
                        StatusCode.MISSING_CREDENTIALS
                                .of("principals", PRINCIPALS)
                                .with("mechanism", names)))
                .or(() -> otherCluster(user));
    }

    /** After a failover, the source no longer says whose password is the right one. */
    private Optional<Notice> otherCluster(String user) {
        return Optional.ofNullable(destination.otherClusters().get(user))
                .filter(id -> !source.failedOver())
                .map(id -> StatusCode.CREDENTIALS_OF_OTHER_CLUSTER.of("principals", PRINCIPALS, "clusterId", id));
    }

    private Optional<String> doubt(String user, Long ageMs) {
        List<String> mechanisms = mechanisms(user);
        if (source.users() == null) {
            return Optional.of("the source's SCRAM users are unknown");
        } else if (mechanisms.isEmpty()) {
            return Optional.of("the source has not listed them as SCRAM users");
        } else if (ageMs == null) {
            return Optional.of("they are not imported under the source's cluster ID, so their passwords may differ");
        } else if (ageMs > IMPORT_AGE_MAX_MS) {
            return Optional.of("their import is more than a day old");
        } else if (!destination.silent().isEmpty()) {
            return Optional.of("some brokers have not reported their listeners");
        } else if (destination.offers().stream()
                .anyMatch(offer -> offer.validity() != Validity.VALID
                        && fitsSource(offer)
                        && mechanisms.contains(offer.method().mechanism()))) {
            return Optional.of("a listener has an invalid certificate, which their clients may depend on");
        }
        return mechanisms.stream()
                        .allMatch(mechanism ->
                                isOffered(offer -> offer.method().mechanism().equals(mechanism)
                                        && offer.mayAdmit(user)
                                        && isAsOnSource(offer.method())))
                ? Optional.empty()
                : Optional.of("their mechanisms or listeners differ from the source's, or use plug-ins");
    }

    /** If the source's listeners are unknown, applications are taken to use TLS as the mirror does. */
    private boolean isAsOnSource(LoginMethod offered) {
        List<LoginMethod> same = methods.stream()
                .filter(method -> method.mechanism().equals(offered.mechanism()))
                .toList();
        if (offered.hasPlugin()) {
            return false;
        } else if (same.isEmpty()) {
            return offered.settings().isEmpty()
                    && offered.protocol().endsWith("SSL")
                            == source.ownMethod().protocol().endsWith("SSL");
        }
        return same.stream()
                        .anyMatch(method ->
                                method.fits(offered) && method.settings().equals(offered.settings()))
                && same.stream()
                        .allMatch(method -> isOffered(offer -> offer.method().fits(method)));
    }

    private boolean isOffered(Predicate<LoginOffer> suitable) {
        return nodesWithout(suitable.and(LoginOffer::mayConnect)).isEmpty();
    }

    /** A client keeps its listener on all brokers, so the listener that most of them have is the one that counts. */
    private List<Integer> nodesWithout(Predicate<LoginOffer> suitable) {
        Map<String, Set<Integer>> byListener = new TreeMap<>();
        destination.offers().stream()
                .filter(suitable)
                .map(LoginOffer::method)
                .forEach(method -> byListener
                        .computeIfAbsent(method.listener(), name -> new HashSet<>())
                        .add(method.node()));
        Set<Integer> best = byListener.values().stream()
                .max(Comparator.comparingInt(Set::size))
                .orElse(Set.of());
        return nodes.stream().filter(node -> !best.contains(node)).toList();
    }

    private Optional<Notice> unless(Predicate<LoginOffer> suitable, Notice cause) {
        return onNodes(nodesWithout(suitable), cause)
                .or(() -> onNodes(
                        nodesWithout(suitable.and(LoginOffer::mayConnect)), StatusCode.LOGIN_CERTIFICATE_INVALID.of()));
    }

    private Optional<Notice> onNodes(List<Integer> lacking, Notice cause) {
        return lacking.isEmpty()
                ? Optional.empty()
                : Optional.of(cause.with("nodes", lacking.size() == nodes.size() ? null : ids(lacking)));
    }

    /** The findings other than those of {@link #report}. */
    public List<MirrorFinding> findings() {
        if (!applies() || source.failedOver()) {
            return List.of();
        }
        Set<Notice> warnings = new LinkedHashSet<>(source.unread());
        if (source.methods() != null && methods.isEmpty()) {
            warnings.add(StatusCode.LOGINS_UNKNOWN.of(
                    "what", "the source's listeners", "reason", "its broker does not show them"));
        }
        if (!destination.silent().isEmpty()) {
            warnings.add(StatusCode.LOGINS_UNKNOWN.of(
                    "what", "the listeners of node " + ids(destination.silent()), "reason", "there is no response"));
        }
        compareUsers(warnings);
        destination.offers().forEach(offer -> compareSettings(offer.method(), warnings));
        List<MirrorFinding> findings = new ArrayList<>(Objects.requireNonNullElse(source.unusableTopics(), List.of()));
        Optional.ofNullable(source.denied()).flatMap(this::unmatchedDenies).ifPresent(findings::add);
        compareMethods().ifPresent(findings::add);
        warnings.forEach(notice -> findings.add(FindingKind.LOGINS.of(Severity.WARNING, notice)));
        return List.copyOf(findings);
    }

    /** The client that such a DENY stops on the source may have another name here, which an ALLOW admits. */
    private Optional<MirrorFinding> unmatchedDenies(SourceLogins.Denied denied) {
        Stream<String> accounts = denied.exceptions().stream()
                .filter(principal -> mayBeRenamed() && !users.containsKey(SourceLogins.userOf(principal)));
        List<String> unmatched = Stream.concat(denied.mapped().stream(), accounts)
                .filter(principal -> !isExempt(principal)
                        && destination.offers().stream()
                                .noneMatch(offer ->
                                        offer.method().hasBuilder() || offer.mayAdmit(SourceLogins.userOf(principal))))
                .distinct()
                .sorted()
                .toList();
        return unmatched.isEmpty()
                ? Optional.empty()
                : Optional.of(FindingKind.LOGINS.of(
                        Severity.ERROR, StatusCode.DENY_WITHOUT_LOGIN.of("principals", LoginReport.names(unmatched))));
    }

    /** A method may be unused, so it is an error only if no client at all could keep its configs. */
    private Optional<MirrorFinding> compareMethods() {
        List<LoginMethod> known = methods.isEmpty() ? List.of(source.ownMethod()) : methods;
        List<LoginMethod> missing = known.stream()
                .filter(method -> !isOffered(offer -> offer.method().fits(method)))
                .toList();
        boolean all = missing.size() == known.size();
        List<LoginMethod> named =
                missing.stream().filter(method -> all || method.authenticates()).toList();
        // An invalid certificate also has a finding of its own, so methods that no listener has come first.
        List<LoginMethod> absent = named.stream()
                .filter(method ->
                        !nodesWithout(offer -> offer.method().fits(method)).isEmpty())
                .toList();
        return Stream.concat(absent.stream(), named.stream())
                .findFirst()
                .flatMap(first -> unless(
                        offer -> offer.method().fits(first), StatusCode.LOGIN_NOT_OFFERED.of("methods", texts(absent))))
                .map(notice ->
                        FindingKind.LOGINS.of(all && !methods.isEmpty() ? Severity.ERROR : Severity.WARNING, notice));
    }

    private void compareSettings(LoginMethod offered, Set<Notice> warnings) {
        List<LoginMethod> same = methods.stream().filter(offered::fits).toList();
        Set<String> keys = new TreeSet<>(offered.settings().keySet());
        same.forEach(method -> keys.addAll(method.settings().keySet()));
        // Kafka may hide its class.
        keys.remove(LoginPlugins.HANDLER);
        for (String key : keys) {
            String value = offered.settings().getOrDefault(key, "DEFAULT");
            List<String> onSource = same.stream()
                    .map(method -> method.settings().getOrDefault(key, "DEFAULT"))
                    .toList();
            if (!onSource.isEmpty() && !onSource.contains(value)) {
                warnings.add(StatusCode.LOGIN_SETTING_DIFFERS.of(
                        "listener",
                        offered.listener(),
                        "key",
                        key,
                        "value",
                        Printable.of(value),
                        "sourceValue",
                        Printable.of(onSource.get(0))));
            }
        }
    }

    private void compareUsers(Set<Notice> warnings) {
        Set<String> stored = destination.offers().stream()
                .filter(offer -> offer.method().isScram() && offer.users() != null)
                .flatMap(offer -> offer.users().stream())
                .collect(Collectors.toSet());
        // The source hides its super users, so a user without ACLs may still be an application.
        add(
                warnings,
                StatusCode.MISSING_CREDENTIALS::about,
                users.keySet().stream()
                        .filter(user -> !applications.contains("User:" + user) && !stored.contains(user)));
        users.keySet().stream()
                .filter(user -> !applications.contains("User:" + user)
                        && destination.otherClusters().containsKey(user))
                .collect(Collectors.groupingBy(destination.otherClusters()::get, TreeMap::new, Collectors.toList()))
                .forEach((id, names) -> add(
                        warnings,
                        principals ->
                                StatusCode.CREDENTIALS_OF_OTHER_CLUSTER.of("principals", principals, "clusterId", id),
                        names.stream()));
        boolean usesScram = !users.isEmpty() || methods.stream().anyMatch(LoginMethod::isScram);
        if (source.users() != null) {
            add(
                    warnings,
                    StatusCode.EXTRA_CREDENTIALS::about,
                    stored.stream()
                            .filter(user -> !users.containsKey(user)
                                    && !destination.foreignUsers().contains(user)
                                    && !source.superUsers().contains("User:" + user))
                            .filter(user -> destination.formerUsers().contains(user)
                                    || (usesScram && hasRights("User:" + user))));
        }
    }

    private void add(Set<Notice> warnings, Function<String, Notice> notice, Stream<String> names) {
        List<String> principals = names.map("User:"::concat)
                .filter(principal -> !isExempt(principal))
                .sorted()
                .toList();
        if (!principals.isEmpty()) {
            warnings.add(notice.apply(LoginReport.names(principals)));
        }
    }

    private static String texts(List<LoginMethod> methods) {
        return methods.stream().map(LoginMethod::text).distinct().collect(Collectors.joining(" or "));
    }

    private static String ids(List<Integer> nodes) {
        return nodes.stream().map(String::valueOf).collect(Collectors.joining(", "));
    }
}
