package io.kagami.cli.mirrors.inspect;

import io.kagami.cli.connection.ClientConfig;
import io.kagami.cli.connection.Clusters;
import io.kagami.protocol.Causes;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.Printable;
import io.kagami.protocol.client.ClientOptions;
import io.kagami.protocol.client.ConnectionClosed;
import io.kagami.protocol.client.HostPort;
import io.kagami.protocol.client.Node;
import io.kagami.protocol.client.admin.MetadataCalls;
import io.kagami.protocol.client.blocking.Groups;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.security.ClientName;
import io.kagami.protocol.security.LoginMethod;
import io.kagami.protocol.security.LoginReport;
import io.kagami.protocol.security.LoginReport.Login;
import io.kagami.protocol.security.LoginReport.State;
import io.kagami.protocol.security.SecurityFault;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;

/**
 * Tries one application's client file on every broker of the destination, and compares its rights with those on the source. The file's own addresses
 * only choose among the listeners of the two clusters, so that its secrets reach no third one.
 */
final class ClientTrial {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final int FRAME_BYTES_MAX = 100 * 1024 * 1024;

    /**
     * @param brokers the IDs of the destination's
     * @param failedOver whether the topics have left the source, which is then not contacted
     * @param listener null to choose by the file
     * @param sourceServer null to choose by the file
     */
    record Target(
            LoginReport report,
            Set<Integer> brokers,
            String sourceClusterId,
            List<String> topics,
            boolean failedOver,
            String listener,
            String sourceServer) {}

    record Outcome(String file, Login login, List<String> listeners, List<MirrorFinding> findings) {}

    private record Verdict(State state, List<MirrorFinding> findings) {}

    /** @param refused false if the network may be the cause */
    private record Failure(boolean refused, String reason) {}

    private final Clusters clusters;
    private final Target target;
    private final String file;
    private final ClientConfig config;
    private final LoginMethod wanted;
    private final Set<String> groups = new TreeSet<>();

    /** Exactly one of these is set after the source has been read. */
    private ClientRights onSource;

    private Failure sourceFailure;

    ClientTrial(Clusters clusters, Target target, String file, ClientConfig config) {
        this.clusters = clusters;
        this.target = target;
        this.file = file;
        this.config = config;
        this.wanted = LoginMethod.ofClient(config.values().getOrDefault("bootstrap.servers", ""), config.values());
        if (!config.group().isBlank()) {
            groups.add(config.group());
        }
    }

    Outcome run() {
        try {
            if (!target.failedOver()) {
                readSource();
            }
            List<LoginMethod> methods = destinationMethods();
            Map<String, Verdict> verdicts = new TreeMap<>();
            methods.stream()
                    .collect(Collectors.groupingBy(LoginMethod::listener))
                    .forEach((listener, ofBrokers) -> verdicts.put(listener, tryListener(listener, ofBrokers)));
            Verdict verdict = combine(verdicts);
            return new Outcome(
                    file,
                    new Login(principal(), verdict.state(), null, null),
                    List.copyOf(verdicts.keySet()),
                    verdict.findings());
        } finally {
            config.security().logOut();
        }
    }

    private String principal() {
        List<LoginMethod> methods = destinationMethods();
        return config.security()
                .name()
                .filter(name -> !wanted.authenticates() || !name.equals(ClientName.ANONYMOUS))
                .map(name -> name.principal(methods.isEmpty() ? wanted : methods.get(0)))
                .orElse("File:" + file);
    }

    private boolean isInFile(LoginMethod method) {
        return Stream.of(wanted.address().split(","))
                .anyMatch(server -> server.strip().replaceFirst(".*://", "").equals(method.address()));
    }

    /** A client with a certificate can also use a listener that asks for none. */
    private List<LoginMethod> fitting(List<LoginMethod> methods) {
        List<LoginMethod> exact = methods.stream().filter(wanted::fits).toList();
        return exact.isEmpty()
                ? methods.stream()
                        .filter(method -> method.protocol().equals(wanted.protocol()) && !method.authenticates())
                        .toList()
                : exact;
    }

    /** Prefers the listener that the file names, on either cluster. */
    private List<LoginMethod> destinationMethods() {
        List<LoginMethod> all = fitting(target.report().methods().stream()
                .filter(method -> target.listener() == null || target.listener().equalsIgnoreCase(method.listener()))
                .toList());
        Set<String> named = Stream.concat(all.stream(), target.report().sourceMethods().stream())
                .filter(this::isInFile)
                .map(LoginMethod::listener)
                .collect(Collectors.toSet());
        List<LoginMethod> preferred =
                all.stream().filter(method -> named.contains(method.listener())).toList();
        return preferred.isEmpty() ? all : preferred;
    }

    /** The mirror's listener may offer further mechanisms, so it is the last resort. */
    private Optional<String> sourceAddress() {
        List<LoginMethod> known = target.report().sourceMethods();
        List<LoginMethod> fitting = fitting(known);
        return Optional.ofNullable(target.sourceServer())
                .or(() -> Stream.of(
                                fitting.stream().filter(this::isInFile),
                                fitting.stream(),
                                known.stream()
                                        .filter(method -> method.protocol().equals(wanted.protocol())))
                        .flatMap(Function.identity())
                        .map(LoginMethod::address)
                        .findFirst());
    }

    private void readSource() {
        sourceFailure = new Failure(false, "no known listener offers " + wanted.text());
        for (String address : sourceAddress().map(list -> list.split(",")).orElse(new String[0])) {
            sourceFailure = logIn(address).orElse(null);
            if (sourceFailure == null) {
                readSourceRights(address);
                return;
            } else if (sourceFailure.refused()) {
                return;
            }
        }
    }

    private void readSourceRights(String address) {
        try (Wire wire = connect(address)) {
            if (!Objects.equals(wire.callAny(MetadataCalls.clusterId()), target.sourceClusterId())) {
                throw new Refused(Printable.of(address) + " belongs to another cluster");
            }
            new Groups(wire).list().forEach(listed -> groups.add(listed.group()));
            onSource = ClientRights.read(
                    wire, target.topics(), target.report().renames().topicPrefix(), groups, config.transactionalId());
        } catch (Refused e) {
            sourceFailure = new Failure(false, e.getMessage());
        }
    }

    private Wire connect(String address) {
        ClientOptions options = new ClientOptions(
                        List.of(address), "kagami-check", TIMEOUT, TIMEOUT, -1, FRAME_BYTES_MAX)
                .withSecurity(config.security());
        return new Wire(clusters.client(options), options, null);
    }

    /** Uses a connection of its own, whose failure keeps its cause. */
    private Optional<Failure> logIn(String address) {
        try (Wire wire = connect(address)) {
            Node node = HostPort.parse(address, -1);
            wire.client().learn(List.of(node));
            wire.call(node.id(), MetadataCalls.clusterId());
            return Optional.empty();
        } catch (Refused | IllegalArgumentException e) {
            boolean refused = Causes.chain(e).stream()
                    .anyMatch(cause -> cause instanceof SecurityFault || cause instanceof SSLException);
            return Optional.of(
                    new Failure(refused, (e.getCause() instanceof ConnectionClosed closed ? closed : e).getMessage()));
        }
    }

    private Verdict tryListener(String listener, List<LoginMethod> methods) {
        Map<Integer, Failure> failures = new TreeMap<>();
        for (int broker : target.brokers()) {
            boolean reported = target.report().methods().stream().anyMatch(method -> method.node() == broker);
            methods.stream()
                    .filter(method -> method.node() == broker)
                    .findFirst()
                    .map(method -> logIn(method.address()))
                    .orElse(Optional.of(new Failure(
                            reported,
                            reported
                                    ? "it does not offer " + wanted.text()
                                    : "the node has not reported its listeners")))
                    .ifPresent(failure -> failures.put(broker, failure));
        }
        if (!failures.isEmpty()) {
            Failure worst = Collections.max(failures.values(), Comparator.comparing(Failure::refused));
            return failed(
                    worst,
                    listener,
                    failures.keySet().stream().map(String::valueOf).collect(Collectors.joining(", ")));
        }
        try (Wire wire = connect(methods.get(0).address())) {
            return compare(ClientRights.read(wire, target.topics(), "", groups, config.transactionalId()));
        } catch (Refused e) {
            return new Verdict(
                    State.UNPROVEN,
                    List.of(FindingKind.LOGINS.of(
                            Severity.ERROR,
                            StatusCode.CLIENT_NOT_COMPARED.of("file", Printable.of(file), "reason", e.getMessage()))));
        }
    }

    /** A file that the source refuses too says nothing about the application. */
    private Verdict failed(Failure failure, String listener, String nodes) {
        Notice notice = StatusCode.CLIENT_LOGIN_FAILED
                .of("file", Printable.of(file), "reason", failure.reason())
                .with("listener", listener)
                .with("nodes", nodes);
        MirrorFinding error = FindingKind.LOGINS.of(Severity.ERROR, notice);
        return sourceFailure != null && sourceFailure.refused() && !isNewLogin()
                ? new Verdict(State.UNPROVEN, List.of(error, notCompared()))
                : new Verdict(failure.refused() ? State.LOCKED_OUT : State.UNPROVEN, List.of(error));
    }

    private Verdict compare(ClientRights onDestination) {
        if (onSource == null) {
            return withoutSource(onDestination);
        }
        boolean lacks = onSource.beyond(onDestination, ClientRights.ESSENTIAL).isPresent();
        // A source without an authorizer does not show which rights the application needs.
        boolean lockedOut = lacks && (!target.report().sourceAllowsAll() || onDestination.hasNoTopic());
        List<MirrorFinding> findings = new ArrayList<>();
        onSource.beyond(onDestination, ClientRights.ALL)
                .ifPresent(rights -> findings.add(FindingKind.LOGINS.of(
                        lockedOut ? Severity.ERROR : Severity.WARNING,
                        StatusCode.CLIENT_RIGHTS_MISSING.of("file", Printable.of(file), "rights", rights))));
        onDestination
                .beyond(onSource, ClientRights.ALL)
                .ifPresent(rights -> findings.add(FindingKind.LOGINS.of(
                        Severity.WARNING,
                        StatusCode.CLIENT_RIGHTS_EXTRA.of("file", Printable.of(file), "rights", rights))));
        return new Verdict(lockedOut ? State.LOCKED_OUT : lacks ? State.UNPROVEN : State.PROVEN, findings);
    }

    /** Until the failover, a login without a comparison only confirms what the import has proven. */
    private Verdict withoutSource(ClientRights onDestination) {
        List<MirrorFinding> findings = new ArrayList<>();
        if (!target.failedOver()) {
            findings.add(notCompared());
        }
        if (onDestination.hasNoTopic()) {
            findings.add(FindingKind.LOGINS.of(
                    Severity.ERROR, StatusCode.LOGIN_WITHOUT_RIGHTS.of("principals", Printable.of(file))));
        }
        ClientRights.needed(config.group(), config.transactionalId())
                .beyond(onDestination, ClientRights.ESSENTIAL)
                .ifPresent(rights -> findings.add(FindingKind.LOGINS.of(
                        Severity.ERROR,
                        StatusCode.CLIENT_RIGHTS_DENIED.of("file", Printable.of(file), "rights", rights))));
        String principal = principal();
        boolean proven = findings.stream().allMatch(finding -> finding.severity() == Severity.WARNING)
                && (target.failedOver()
                        || isNewLogin()
                        || target.report().logins().stream()
                                .anyMatch(
                                        login -> login.principal().equals(principal) && login.state() == State.PROVEN));
        return new Verdict(proven ? State.PROVEN : State.UNPROVEN, findings);
    }

    /** The source need not know a login that the principal map has named. The broker compares its rights by the mapped ACLs. */
    private boolean isNewLogin() {
        return sourceFailure != null && target.report().renames().principals().contains(principal());
    }

    private MirrorFinding notCompared() {
        if (isNewLogin()) {
            return FindingKind.LOGINS.of(
                    Severity.WARNING,
                    StatusCode.CLIENT_NOT_COMPARED.of(
                            "file",
                            Printable.of(file),
                            "reason",
                            "acls.principal.map names this login, and it does not work on the source"));
        }
        return FindingKind.LOGINS.of(
                sourceFailure.refused() ? Severity.ERROR : Severity.WARNING,
                StatusCode.CLIENT_NOT_COMPARED.of(
                        "file",
                        Printable.of(file),
                        "reason",
                        (sourceFailure.refused() ? "the source refuses it (" : "the source cannot be read (")
                                + sourceFailure.reason()
                                + "). If the application uses another listener there, pass --source-server"));
    }

    private Verdict combine(Map<String, Verdict> byListener) {
        if (byListener.isEmpty()) {
            return failed(
                    new Failure(true, "the destination does not offer " + wanted.text()), target.listener(), null);
        }
        Set<MirrorFinding> findings = new LinkedHashSet<>();
        byListener.values().forEach(verdict -> findings.addAll(verdict.findings()));
        List<State> states =
                byListener.values().stream().map(Verdict::state).distinct().toList();
        List<String> working = byListener.keySet().stream()
                .filter(listener -> byListener.get(listener).state() == State.PROVEN)
                .toList();
        if (states.size() > 1 && !working.isEmpty()) {
            findings.add(FindingKind.LOGINS.of(
                    Severity.ERROR,
                    StatusCode.CLIENT_LISTENER_UNKNOWN.of(
                            "file", Printable.of(file), "listeners", String.join(", ", working))));
        }
        return new Verdict(states.size() == 1 ? states.get(0) : State.UNPROVEN, List.copyOf(findings));
    }
}
