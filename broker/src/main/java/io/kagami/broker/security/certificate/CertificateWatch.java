package io.kagami.broker.security.certificate;

import io.kagami.broker.network.check.NodeFinding;
import io.kagami.protocol.Causes;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.Printable;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.security.Certificates;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.Comparator;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Repeats the inspection of one listener or mirror, and logs each new finding. It has its own thread, so a hung file or server delays no other. */
final class CertificateWatch implements AutoCloseable {
    static final String OWNER = "owner";

    private static final Logger LOG = LoggerFactory.getLogger(CertificateWatch.class);
    private static final long INTERVAL_MS = 3_000;
    /** A bundle may hold many expired CAs. */
    private static final int PROBLEMS_MAX = 4;

    private final Runnable refresh;
    private final Supplier<List<NodeFinding>> findings;
    private List<NodeFinding> logged = List.of();
    private volatile boolean closed;

    /**
     * @param refresh may block
     * @param findings must not block
     */
    CertificateWatch(Runnable refresh, Supplier<List<NodeFinding>> findings) {
        this.refresh = refresh;
        this.findings = findings;
    }

    void start() {
        log();
        schedule(0);
    }

    private void schedule(long delayMs) {
        Tasks.delayed(delayMs, Tasks.blocking("certificates")).execute(() -> {
            if (!closed) {
                try {
                    refresh.run();
                    log();
                } finally {
                    schedule(INTERVAL_MS);
                }
            }
        });
    }

    private void log() {
        List<NodeFinding> latest = findings.get();
        for (NodeFinding found : latest) {
            if (!logged.contains(found)) {
                (found.severity() == Severity.ERROR ? LOG.atError() : LOG.atWarn())
                        .log(found.notice().text());
            }
        }
        logged = latest;
    }

    /** The most urgent problems. {@code chains} says where the certificates outside the trust store are. */
    static Stream<NodeFinding> describe(Stream<Certificates.Problem> problems, String chains, String owner) {
        return problems.distinct()
                .sorted(Comparator.comparing((Certificates.Problem problem) -> !problem.fatal())
                        .thenComparing(Certificates.Problem::inTrustStore)
                        .thenComparing(problem -> problem.code() != StatusCode.CERTIFICATE_EXPIRING)
                        .thenComparing(Certificates.Problem::time))
                .limit(PROBLEMS_MAX)
                .map(problem -> NodeFinding.ofNode(
                        problem.fatal() ? Severity.ERROR : Severity.WARNING,
                        FindingKind.CERTIFICATE,
                        problem.code()
                                .of(
                                        "subject",
                                        Printable.of(problem.subject()),
                                        "store",
                                        problem.inTrustStore() ? "trust store" : chains,
                                        "owner",
                                        owner,
                                        "time",
                                        problem.time())));
    }

    static NodeFinding unusable(String owner, RuntimeException cause) {
        return warning(StatusCode.CERTIFICATE_FILES_UNUSABLE.of(
                "owner", owner, "reason", Printable.text(Causes.rootMessage(cause))));
    }

    static NodeFinding warning(Notice notice) {
        return NodeFinding.ofNode(Severity.WARNING, FindingKind.CERTIFICATE, notice);
    }

    @Override
    public void close() {
        closed = true;
    }
}
