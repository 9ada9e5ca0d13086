package io.kagami.broker.monitoring.status;

import static io.kagami.broker.monitoring.status.Described.failed;
import static io.kagami.broker.monitoring.status.Described.mirror;
import static io.kagami.broker.monitoring.status.Described.topic;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.bucket.round.BackupStatus;
import io.kagami.broker.config.StatusPageAccess;
import io.kagami.broker.monitoring.metrics.HttpReply;
import io.kagami.broker.network.check.NodeFinding;
import io.kagami.mirror.MirrorSpec;
import io.kagami.mirror.status.TotalLag;
import io.kagami.protocol.ForwardedTopic;
import io.kagami.protocol.MirrorMessages;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.KeptItem;
import io.kagami.protocol.status.Lag;
import io.kagami.protocol.status.MirrorHealth;
import io.kagami.protocol.status.NodeScrub;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.Remedy;
import io.kagami.protocol.status.StatusCode;
import io.netty.handler.codec.http.FullHttpResponse;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StatusPageTest {
    private static final String MARKUP = "\"'><img src=x onerror=alert(1)>&{}\u202e";
    private static final String ESCAPED = "&quot;&#39;&gt;&lt;img src=x onerror=alert(1)&gt;&amp;{}\ufffd";

    private final AtomicLong nowMs = new AtomicLong();
    private final AtomicInteger describes = new AtomicInteger();
    private volatile ClusterStatus cluster = cluster(true, true);
    private volatile Map<String, MirrorSpec> mirrors = Map.of(
            "prod",
            new MirrorSpec("prod", "id", Map.of("bootstrap.servers", "source:9092", "ssl.key.password", "s3cret")));
    private volatile CompletableFuture<MirrorDescription> description =
            CompletableFuture.completedFuture(mirror(Described.CONNECTED, topic("orders", "MIRRORING:1234")));

    private List<MirrorFinding> certificates = List.of();
    private List<NodeScrub> scrubs = List.of();
    private Optional<BackupStatus> backup = Optional.empty();
    private final StatusPage.Source source = new StatusPage.Source() {
        @Override
        public Optional<BackupStatus> backup() {
            return backup;
        }

        @Override
        public CompletionStage<List<MirrorFinding>> certificates() {
            return CompletableFuture.completedFuture(certificates);
        }

        @Override
        public CompletionStage<List<NodeScrub>> scrubs() {
            return CompletableFuture.completedFuture(scrubs);
        }

        @Override
        public ClusterStatus cluster() {
            return cluster;
        }

        @Override
        public Map<String, MirrorSpec> mirrors() {
            return mirrors;
        }

        @Override
        public CompletionStage<MirrorDescription> describe(String mirror) {
            describes.incrementAndGet();
            return description;
        }

        @Override
        public CompletionStage<TotalLag> lag(String mirror) {
            return CompletableFuture.completedFuture(new TotalLag(1234, 1, 0, 0));
        }
    };
    private final StatusPage page =
            new StatusPage(StatusPageAccess.LOOPBACK, source, InstantSource.fixed(Instant.EPOCH), nowMs::get);

    @AfterEach
    void close() {
        page.close();
    }

    private static ClusterStatus cluster(boolean hasQuorum, boolean broker) {
        ClusterStatus.Node node = new ClusterStatus.Node(1, broker, false, "voter", List.of("A://a:1"), null, 3, 4);
        return new ClusterStatus(1, "cluster", null, List.of(), hasQuorum, List.of(node));
    }

    private CompletableFuture<HttpReply> get() {
        return page.get(InetAddress.getLoopbackAddress(), "localhost:9464").toCompletableFuture();
    }

    private static String body(HttpReply reply) {
        FullHttpResponse response = reply.toResponse();
        try {
            return response.content().toString(StandardCharsets.UTF_8);
        } finally {
            response.release();
        }
    }

    /** The main element of a page that is not from the cache. */
    private String fresh() {
        nowMs.addAndGet(StatusPage.CACHE_MS);
        String body = body(get().join());
        return body.substring(body.indexOf("<main>"), body.indexOf("</main>"));
    }

    @Test
    void showsAnInvalidCertificateAsAnError() {
        certificates = List.of(new MirrorFinding(MirrorMessages.Severity.ERROR, "CERTIFICATE", null, "CN=<a>", null));

        assertThat(fresh()).contains("error\">CN=&lt;a&gt;");
    }

    @Test
    void showsTheBackupOfAClusterWithoutMirrors() {
        mirrors = Map.of();
        assertThat(fresh()).doesNotContain("Backup");
        Notice old = StatusCode.BACKUP_OLD.of("url", "file:/<a>", "seconds", 321);
        backup = Optional.of(new BackupStatus(
                321_000,
                30_000,
                old,
                List.of(NodeFinding.ofNode(MirrorMessages.Severity.ERROR, FindingKind.BACKUP, old))));

        assertThat(fresh()).contains("error\">Failing", "file:/&lt;a&gt;", "321");
    }

    @Test
    void showsTheScrubAndTheDamageOfEveryNode() {
        MirrorFinding damage = new MirrorFinding(MirrorMessages.Severity.ERROR, "DAMAGE", null, "a <file>", null);
        scrubs = List.of(new NodeScrub(
                2,
                NodeScrub.State.SCANNING,
                2,
                1,
                7_200_000,
                new NodeScrub.Progress(250, 999, 0, 1),
                NodeScrub.Results.NONE,
                List.of(damage)));

        assertThat(fresh()).contains(Figures.duration(7_200_000) + " ago", "25 %", "error\">a &lt;file&gt;");
    }

    @ParameterizedTest
    @CsvSource({
        "LOOPBACK, 127.0.0.1, localhost:9464, ",
        "LOOPBACK, 127.0.0.1, 127.0.0.1, ",
        "LOOPBACK, ::1, [::1]:8080, ",
        "LOOPBACK, 127.0.0.1, , ",
        "LOOPBACK, 127.0.0.1, example.com:9464, only under the host names",
        "LOOPBACK, 127.0.0.1, 127.0.0.1.example.com, only under the host names",
        "LOOPBACK, 127.0.0.1, localhost.example.com, only under the host names",
        "LOOPBACK, 0.0.0.0, localhost, not on a loopback address",
        "ENABLED, 0.0.0.0, example.com, ",
        "DISABLED, 127.0.0.1, localhost, status.page.enable is false"
    })
    void access(StatusPageAccess access, String listener, String host, String refusal) throws IOException {
        HttpReply reply =
                PageGate.refusal(access, InetAddress.getByName(listener), host).orElse(null);
        if (refusal == null) {
            assertThat(reply).isNull();
        } else {
            assertThat(body(reply)).contains(refusal, "status.page.enable=true", "without authentication");
        }
    }

    @Test
    void theRemedyFollowsTheCodeAndNeverTheText() {
        Notice diverged = StatusCode.LOGS_DIVERGE.of(
                "evidence", "evidence", "endOffset", 8, "epoch", 1, "offsets", 2, "startOffset", 6, "config", "config");
        description = CompletableFuture.completedFuture(mirror(
                Described.CONNECTED,
                failed("coded", diverged),
                failed("deleted", StatusCode.TOPIC_DELETED.of()),
                failed("overlapping", StatusCode.BATCH_OVERLAPS.of("offset", 5, "baseOffset", 3)),
                failed("unlocated", StatusCode.DIVERGENCE_NOT_LOCATED.of("reason", "timeout")),
                failed("older", StatusCode.UNCLASSIFIED.of("text", diverged.text())),
                failed("newer", new Notice("LATER_CODE", Map.of("offset", "7")))));
        assertThat(fresh())
                .contains(
                        "kagami mirrors recover prod --topics coded --truncate-local",
                        "kagami mirrors kept prod --topics deleted",
                        "kagami mirrors recover prod --topics unlocated",
                        "kagami mirrors recover prod --topics older",
                        "kagami mirrors recover prod --topics newer",
                        "later code (offset=7)")
                .doesNotContain("--topics overlapping");
    }

    @Test
    void thePageIsSelfContainedAndShowsNoSecret() {
        HttpReply reply = get().join();
        assertThat(body(reply))
                .contains("orders", "1,234", "source:9092", "Active")
                .doesNotContain("s3cret", "src=", "href=", "url(", "@import", "style=");
        FullHttpResponse response = reply.toResponse();
        assertThat(response.headers().get("content-security-policy"))
                .startsWith("default-src 'none'; style-src 'sha256-")
                .doesNotContain("unsafe");
        response.release();
    }

    @Test
    void everyNameAndTextIsEscaped() {
        ClusterStatus.Node node = new ClusterStatus.Node(1, true, false, "voter", List.of(MARKUP), MARKUP, 0, 0);
        cluster = new ClusterStatus(1, MARKUP, null, List.of(MARKUP), true, List.of(node));
        mirrors = Map.of(MARKUP, new MirrorSpec(MARKUP, MARKUP, Map.of("bootstrap.servers", MARKUP)));
        Notice markup = StatusCode.UNCLASSIFIED.of("text", MARKUP);
        description = CompletableFuture.completedFuture(mirror(Described.health(markup), failed(MARKUP, markup)));
        assertThat(body(get().join())).contains("<td>" + ESCAPED + "</td>").doesNotContain("<img", "\"'");
        description = CompletableFuture.failedFuture(new IOException(MARKUP));
        assertThat(fresh()).contains("<h2>" + ESCAPED + "</h2>").doesNotContain("<img", "\"'");
    }

    @Test
    @Tag("full")
    void theSizeOfThePageIsBounded() {
        Notice error = StatusCode.UNCLASSIFIED.of("text", "x".repeat(Html.TEXT_MAX + 1));
        description = CompletableFuture.completedFuture(mirror(
                Described.CONNECTED,
                IntStream.range(0, StatusHtml.TOPICS_MAX + 7)
                        .mapToObj(i -> failed("t" + i, error))
                        .toArray(MirrorTopicDescription[]::new)));
        assertThat(fresh())
                .contains("Failed partitions (2,007)", "1,907 more are not shown", "<p>7 more are not shown", "x…")
                .doesNotContain(error.text());
    }

    @Test
    void viewersShareOneDescriptionAndOneRendering() {
        description = new CompletableFuture<>();
        List<CompletableFuture<HttpReply>> viewers =
                IntStream.range(0, 500).mapToObj(i -> get()).toList();
        description.complete(mirror(Described.CONNECTED));
        HttpReply first = viewers.get(0).join();
        assertThat(viewers).allMatch(viewer -> viewer.join().equals(first));
        assertThat(get().join()).isSameAs(first);
        assertThat(describes).hasValue(1);
        assertThat(fresh()).contains("No topics");
        assertThat(describes).hasValue(2);
    }

    @Test
    void thePageRendersWhileACoordinatorIsSilent() {
        description = new CompletableFuture<>();
        cluster = cluster(false, true);
        assertThat(fresh())
                .contains("coordinator has not responded", "no metadata quorum", "<dd>unknown</dd>")
                .doesNotContain("<dd>0", "Active");
    }

    @Test
    void aLateResponseIsShownWithItsAgeUntilItIsTooOld() {
        description = new CompletableFuture<>();
        MirrorPoll poll = new MirrorPoll("prod", () -> source.describe("prod"), nowMs::get);
        assertThat(poll.request()).isSameAs(poll.request());
        description.complete(mirror(Described.CONNECTED, topic("orders", "MIRRORING:0")));

        description = new CompletableFuture<>();
        assertThat(poll.request()).isNotDone();
        nowMs.addAndGet(8_000);
        assertThat(poll.status("").verdict().text()).isEqualTo("Outdated");
        assertThat(poll.status("").notes()).singleElement().asString().endsWith("These values are 8 s old.");

        nowMs.addAndGet(MirrorPoll.OUTDATED_MAX_MS);
        assertThat(poll.status("").records()).isEqualTo(Lag.UNKNOWN);
        description.completeExceptionally(new IOException("Start node 3"));
        poll.collect();
        assertThat(poll.status("").notes()).containsExactly("Start node 3");
        assertThat(describes).hasValue(2);
    }

    @Test
    void theHistoryGrowsWithoutViewers() {
        for (int minute = 0; minute < 3; minute++) {
            page.sample().toCompletableFuture().join();
            nowMs.addAndGet(StatusPage.SAMPLE_INTERVAL_MS);
        }
        assertThat(describes).hasValue(0);
        assertThat(fresh()).contains("4 min ago", "2,000 records");
    }

    @Test
    void aNodeThatRunsNoMirrorsSaysWhy() {
        cluster = cluster(true, false);
        assertThat(fresh()).contains("only a controller");
        cluster = ClusterStatus.notReady(1, "recovering the logs");
        mirrors = Map.of();
        assertThat(fresh()).contains("not ready: recovering the logs").doesNotContain("No mirrors");
    }

    @Test
    void pushedTopicsHaveTheirOwnTableAndRemedies() {
        description = CompletableFuture.completedFuture(mirror(Described.CONNECTED)
                .withPushes(List.of(
                        topic(MARKUP, "PUSHING:1234"),
                        failed(
                                "b",
                                StatusCode.PUSH_FOREIGN_WRITE.of("offset", 12).with("producerId", 7)))));

        assertThat(fresh())
                .containsSubsequence(
                        Remedy.RECREATE_TARGET.command("prod", "b"), "id=\"pushes-prod\"", ESCAPED, "PUSHING", "1,234")
                .doesNotContain(MARKUP, "id=\"topics-prod\"");
    }

    @Test
    void forwardedTopicsNameWhoHasNotMoved() {
        description = CompletableFuture.completedFuture(mirror(Described.CONNECTED)
                .withForwards(List.of(
                        Described.forwarded("a"),
                        new ForwardedTopic(
                                "b",
                                "FORWARDING",
                                9_999,
                                1,
                                List.of(4711L),
                                List.of(4712L),
                                List.of(MARKUP),
                                List.of(StatusCode.GROUPS_ON_SOURCE.of("groups", MARKUP))))));

        assertThat(fresh())
                .containsSubsequence(
                        "id=\"forwards-prod\"",
                        "<td>b<",
                        ">not moved<",
                        ">1%",
                        ">ID 4711<",
                        ">ID 4712<",
                        ESCAPED,
                        "<td>a<",
                        ">moved<",
                        ">0%")
                .doesNotContain(MARKUP);
    }

    @Test
    void aForwardedTopicIsNotCalledMovedWhileAFaultCouldHideAnApplication() {
        description = CompletableFuture.completedFuture(mirror(Described.CONNECTED)
                .withForwards(
                        List.of(Described.forwarded("a", StatusCode.SOURCE_GROUPS_UNKNOWN.of("reason", "timeout")))));

        assertThat(fresh()).contains("id=\"forwards-prod\"").doesNotContain(">moved<", ">not moved<");
    }

    @Test
    void theKeptRecordsAreListedWithWhatTheListLacks() {
        KeptItem item = new KeptItem(
                "<orders>",
                KeptItem.Cause.DELETED,
                List.of(),
                1000,
                false,
                3 << 20,
                true,
                KeptItem.Expiry.SCHEDULED,
                86_400_000,
                null,
                null);
        Notice gap = StatusCode.KEPT_INCOMPLETE.of("reason", "node 2 is down");
        MirrorHealth health = new MirrorHealth(
                StatusCode.CONNECTED.of(),
                List.of(),
                List.of(),
                List.of(),
                null,
                null,
                null,
                new MirrorHealth.Kept(List.of(item), List.of(gap)));
        description = CompletableFuture.completedFuture(mirror(health, topic("clicks", "MIRRORING:0")));
        assertThat(fresh())
                .contains(
                        "<td>&lt;orders&gt;</td>",
                        "<td>up to 1,000</td><td>3.0 MiB</td><td>1970-01-02T00:00:00Z</td>",
                        gap.text());
    }

    @ParameterizedTest
    @CsvSource({
        "LOOPBACK, 127.0.0.1, localhost,     200",
        "LOOPBACK, 127.0.0.1, app.localhost, 403",
        "LOOPBACK, 127.0.0.1, 128.0.0.1,     403",
        "LOOPBACK, 0.0.0.0,   localhost,     404",
        "LOOPBACK, 0.0.0.0,   ,              404",
        "ENABLED,  0.0.0.0,   example.com,   200",
        "DISABLED, 127.0.0.1, localhost,     404"
    })
    void thePageAsksItsGate(StatusPageAccess access, String listener, String host, int status) throws IOException {
        try (StatusPage gated = new StatusPage(access, source, InstantSource.fixed(Instant.EPOCH), nowMs::get)) {
            assertThat(gated.get(InetAddress.getByName(listener), host)
                            .toCompletableFuture()
                            .join()
                            .toResponse()
                            .status()
                            .code())
                    .isEqualTo(status);
        }
    }
}
