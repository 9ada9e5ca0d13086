package io.kagami.cli;

import io.kagami.protocol.ForwardedTopic;
import io.kagami.protocol.MirrorMessages.CheckClusterMirrorResponse;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.ListClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.MirrorListing;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorSync;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import io.kagami.protocol.MirrorMessages.ReadMirrorLedgerResponse;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.MirrorMessages.SourceAbility;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.CutStatus;
import io.kagami.protocol.status.FailoverLoss;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.LossText;
import io.kagami.protocol.status.MirrorHealth;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.StopForecast;
import io.kagami.protocol.status.StoredFailover;
import io.kagami.protocol.status.SyncNotes;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/** The responses for the mirror {@code prod}, with the codes and values that the engine sends. With a dead source or a refused drain, it forwards {@code orders}. */
final class Scenario {
    enum Kind {
        HEALTHY,
        DEAD_SOURCE,
        REFUSED_DRAIN,
        /** The source is dead, and the failover goes to the cut. */
        CONSISTENT_CUT,
        /** The same, but the failover is an ordinary one. */
        UNUSED_CUT,
        /** The same, but the failover does not reach the cut. */
        MISSED_CUT,
        /** As {@link #CONSISTENT_CUT}, chosen by the mirror's configs. */
        STORED_CUT,
        /** The same, but the cut would discard too much. */
        COSTLY_CUT,
        /** The source is dead and has denied an internal topic, so the default failover has no cut. */
        WITHOUT_CUT,
        /** The source denies an internal topic, so a consistent failover is refused. */
        NO_CUT;

        boolean isStored() {
            return this == STORED_CUT || this == COSTLY_CUT;
        }

        boolean reachesCut() {
            return this == CONSISTENT_CUT || this == STORED_CUT;
        }

        boolean isConsistent() {
            return isStored() || this == CONSISTENT_CUT || this == MISSED_CUT || this == NO_CUT;
        }

        boolean hasCut() {
            return isStored() || this == CONSISTENT_CUT || this == UNUSED_CUT || this == MISSED_CUT;
        }

        boolean forwards() {
            return this == DEAD_SOURCE || this == REFUSED_DRAIN;
        }
    }

    private static final Instant OUTAGE = Instant.parse("2026-12-30T04:33:47Z");
    static final long STOPPED_AT_MS = OUTAGE.toEpochMilli() + 65_000;
    private static final String FAULT = "1@kafka1:9092 (connection refused)";
    private static final String FORWARDED = "orders";
    private static final Map<String, Integer> PARTITIONS = Map.of("clicks", 6, FORWARDED, 3, "payments", 2);
    private static final short OK = 0;
    private static final long CUT_AGE_MS = 49_600;
    private static final long RECEIPT_CUT_AGE_MS = 66_400;
    private static final Notice DENIED = StatusCode.CUT_DENIED.of("name", "__transaction_state");
    private static final Notice UNPROVEN =
            StatusCode.CUT_UNPROVEN.of().with("reason", DENIED.text()).causedBy(List.of(DENIED));

    private final Kind kind;
    private final boolean dead;
    private final Map<String, Integer> partitions = new LinkedHashMap<>();
    private final Notice source;
    private Predicate<String> stopped = topic -> false;
    private List<Notice> otherNotes = List.of();

    static List<String> topics(int count) {
        return Stream.concat(
                        Stream.of("clicks", FORWARDED, "payments"),
                        IntStream.range(3, count).mapToObj(i -> "company.division.events-" + i))
                .toList();
    }

    Scenario(Kind kind, int topics) {
        this(kind, topics(topics));
    }

    Scenario(Kind kind, List<String> topics) {
        this.kind = kind;
        this.dead = kind == Kind.DEAD_SOURCE || kind == Kind.WITHOUT_CUT || kind.hasCut();
        topics.forEach(topic -> partitions.put(topic, PARTITIONS.getOrDefault(topic, 1)));
        source = dead
                ? StatusCode.SOURCE_UNREACHABLE
                        .of("since", OUTAGE, "reason", FAULT)
                        .with("advice", "Check that the brokers are running and that advertised.listeners is correct")
                : StatusCode.CONNECTED.of();
    }

    /** Adds notes to those of the forwarded topic. */
    Scenario withForwardNotes(Notice... notes) {
        otherNotes = List.of(notes);
        return this;
    }

    /** @param drain whether the stop is a drain */
    void respond(FakeCluster cluster, boolean drain) {
        cluster.answers.put(
                PrivateApi.DESCRIBE_CLUSTER_MIRRORS,
                new DescribeClusterMirrorsResponse(OK, null, null, List.of(description()), List.of(), List.of()));
        cluster.answers.put(
                PrivateApi.LIST_CLUSTER_MIRRORS,
                new ListClusterMirrorsResponse(
                        OK,
                        null,
                        List.of(new MirrorListing("prod", partitions.size(), "id", "kafka1:9092", null, null))));
        cluster.answers.put(PrivateApi.CHECK_CLUSTER_MIRROR, check());
        List<Notice> notices = new ArrayList<>();
        if (dead) {
            notices.add(
                    StatusCode.STOP_WITHOUT_SOURCE.of().with("since", OUTAGE).with("source", source.text()));
        }
        if (kind.hasCut()) {
            notices.add(
                    kind.isConsistent()
                            ? StatusCode.CUT_COUNTED.of()
                            : StatusCode.CUT_AVAILABLE.of("age", cut().age()));
        } else if (kind == Kind.WITHOUT_CUT) {
            notices.addAll(resultNotices());
        }
        cluster.dryRun = CompletableFuture.completedFuture(new MirrorResponse(
                OK,
                null,
                names().map(this::forecast).toList(),
                notices.stream().map(Notice::text).toList(),
                null,
                withChoice(notices)));
        cluster.answers.put(
                PrivateApi.STOP_MIRROR_TOPICS,
                new MirrorResponse(
                        OK,
                        null,
                        names().map(topic -> result(topic, drain)).toList(),
                        kind == Kind.WITHOUT_CUT
                                ? List.of(resultNotices().get(0).text())
                                : List.of(),
                        null,
                        withChoice(resultNotices())));
        List<String> receipts = names().filter(topic -> !isInUse(topic))
                .map(topic -> receipt(topic, drain))
                .toList();
        cluster.answers.put(
                PrivateApi.READ_MIRROR_LEDGER, new ReadMirrorLedgerResponse(OK, null, receipts, -1, List.of()));
    }

    /** From now on the mirror describes these topics as stopped, and the others as mirrored. */
    void stop(FakeCluster cluster, Predicate<String> topics) {
        stopped = topics;
        cluster.answers.put(
                PrivateApi.DESCRIBE_CLUSTER_MIRRORS,
                new DescribeClusterMirrorsResponse(OK, null, null, List.of(description()), List.of(), List.of()));
    }

    private List<Notice> resultNotices() {
        return switch (kind) {
            case CONSISTENT_CUT, STORED_CUT ->
                List.of(
                        StatusCode.CUT_REACHED.of("age", "67 s").with("ageMs", RECEIPT_CUT_AGE_MS),
                        StatusCode.CUT_COUNTED.of());
            case MISSED_CUT -> List.of(StatusCode.CUT_MISSED.of());
            case WITHOUT_CUT -> List.of(cut().explain(StatusCode.CUT_NOT_USED.of()));
            default -> List.of();
        };
    }

    private StoredFailover stored() {
        return kind.isStored() ? new StoredFailover("consistent", null) : null;
    }

    private List<Notice> withChoice(List<Notice> notices) {
        return Stream.concat(Stream.ofNullable(stored()).map(StoredFailover::toNotice), notices.stream())
                .toList();
    }

    private CutStatus cut() {
        if (kind == Kind.NO_CUT || kind == Kind.WITHOUT_CUT) {
            return new CutStatus(-1, false, List.of(UNPROVEN));
        }
        return kind.hasCut() ? new CutStatus(CUT_AGE_MS, true, List.of()) : null;
    }

    private TopicResult refused(String topic) {
        return TopicResult.of(
                topic,
                Errors.INVALID_REQUEST,
                kind == Kind.COSTLY_CUT
                        ? StatusCode.CUT_DISCARDS_MUCH.of(
                                "span", LossText.durationRoundedUp(420_000), "plainRecords", 2_000, "commits", 84)
                        : UNPROVEN);
    }

    private Stream<String> names() {
        return partitions.keySet().stream();
    }

    private boolean isInUse(String topic) {
        return kind == Kind.REFUSED_DRAIN && topic.equals(FORWARDED);
    }

    private long offsetsAgeMs() {
        return dead ? 66_200 : 3_400;
    }

    private FailoverLoss risk() {
        return new FailoverLoss(-1, false, 0, !dead, dead ? 48_700 : 300, 0);
    }

    private List<Notice> forwardNotes() {
        return Stream.concat(usualNotes().stream(), otherNotes.stream()).toList();
    }

    private List<Notice> usualNotes() {
        return dead
                ? List.of(
                        StatusCode.SOURCE_GROUPS_UNKNOWN.of("reason", "the source is unreachable"),
                        StatusCode.FORWARD_UNAVAILABLE
                                .of("reason", "there is no connection to the source's leader")
                                .with("partitions", "0, 1, 2"))
                : List.of(
                        StatusCode.DIRECT_WRITERS.of("records", 120, "total", 480, "producers", "producer ID 1004"),
                        StatusCode.GROUPS_ON_SOURCE.of("groups", "billing"));
    }

    private MirrorDescription description() {
        MirrorHealth health = new MirrorHealth(
                source,
                List.of(),
                List.of(),
                names().map(topic -> new MirrorHealth.TopicLoss(topic, risk())).toList(),
                offsetsAgeMs(),
                cut(),
                stored());
        List<MirrorSync> syncs = Stream.of("groups", "configs")
                .map(name -> new MirrorSync(
                        name,
                        dead ? "FAILED" : "OK",
                        dead ? "no source broker is reachable: " + FAULT : null,
                        offsetsAgeMs(),
                        List.of(),
                        new SyncNotes(List.of(), List.of(), List.of())))
                .toList();
        List<ForwardedTopic> forwards = !kind.forwards()
                ? List.of()
                : List.of(new ForwardedTopic(
                        FORWARDED,
                        "FORWARDING",
                        360,
                        120,
                        List.of(1004L),
                        List.of(),
                        List.of("billing"),
                        forwardNotes()));
        return new MirrorDescription(
                "prod",
                OK,
                null,
                "id",
                "kafka1:9092",
                health.text(),
                names().map(this::topic).toList(),
                syncs,
                0,
                List.of(),
                null,
                health,
                List.of(),
                forwards);
    }

    private MirrorTopicDescription topic(String name) {
        long lag = dead ? -1 : 0;
        String state = stopped.test(name) ? "STOPPED" : "MIRRORING";
        return new MirrorTopicDescription(
                name,
                Uuid.ZERO_UUID,
                state,
                List.of("id"),
                IntStream.range(0, partitions.get(name))
                        .mapToObj(i -> Described.partition(
                                i, state, 0, 5000, 0, 5000, lag, lag, lag, risk().windowMs(), 0, 0, null))
                        .toList());
    }

    private CheckClusterMirrorResponse check() {
        List<MirrorFinding> findings = dead
                ? List.of(
                        FindingKind.SOURCE.of(
                                Severity.ERROR,
                                StatusCode.TOPICS_UNREADABLE.of("reason", "no source broker is reachable: " + FAULT)),
                        FindingKind.LAG.of(
                                Severity.ERROR, StatusCode.LAG_UNKNOWN.of().with(Notice.SUBJECTS, "clicks-0")),
                        FindingKind.SYNC.of(Severity.ERROR, StatusCode.SYNC_FAILED.of("reason", "configs: " + FAULT)),
                        FindingKind.SYNC.of(Severity.ERROR, StatusCode.SYNC_FAILED.of("reason", "groups: " + FAULT)))
                : List.of();
        if (cut() != null) {
            Notice problem = kind.hasCut()
                    ? StatusCode.CUT_OLD.of("age", cut().age())
                    : cut().remarks().get(0);
            findings = Stream.concat(findings.stream(), Stream.of(FindingKind.CUT.of(Severity.ERROR, problem)))
                    .toList();
        }
        int total = partitions.values().stream().mapToInt(Integer::intValue).sum();
        return new CheckClusterMirrorResponse(
                OK,
                null,
                partitions.size(),
                total,
                dead ? -1 : 0,
                findings,
                offsetsAgeMs(),
                cut(),
                stored(),
                null,
                dead
                        ? null
                        : Stream.of(
                                        SourceAbility.FAILBACK,
                                        SourceAbility.CUT,
                                        SourceAbility.FORWARDING,
                                        SourceAbility.USER_IMPORT)
                                .map(name -> new SourceAbility(name, null))
                                .toList());
    }

    private TopicResult forecast(String topic) {
        if (kind == Kind.NO_CUT || kind == Kind.COSTLY_CUT) {
            return refused(topic);
        }
        List<Notice> causes = new ArrayList<>();
        FailoverLoss loss = risk();
        if (kind.isConsistent()) {
            boolean shared = topic.equals("payments");
            causes.add(StatusCode.CUT_FORECAST
                    .of(
                            "age",
                            cut().age(),
                            "commits",
                            4,
                            "offsets",
                            40,
                            "bytes",
                            9_000,
                            "plainRecords",
                            shared ? 12 : 0)
                    .with("ageMs", CUT_AGE_MS)
                    .with("lostCommits", shared ? 4 : 0)
                    .with("salvage", true));
            loss = new FailoverLoss(-1, false, 40, false, CUT_AGE_MS, 0);
        }
        if (isInUse(topic)) {
            causes.add(StatusCode.DRAIN_BLOCKED.of("reason", "applications still use the source"));
        }
        causes.add(new StopForecast(partitions.get(topic), loss, offsetsAgeMs(), Map.of())
                .toNotice("would become writable; its lag is " + (dead ? "unknown" : "0")));
        if (kind.forwards() && topic.equals(FORWARDED)) {
            causes.add(StatusCode.FORWARD_ENDS.of());
            causes.addAll(forwardNotes());
        }
        return new TopicResult(topic, OK, Notice.join(causes), causes);
    }

    /** Of each partition. */
    private int recordsBehind() {
        return kind.reachesCut() ? 10 : 0;
    }

    private long behindMs() {
        return kind.reachesCut() ? RECEIPT_CUT_AGE_MS : dead ? 65_500 : 300;
    }

    private TopicResult result(String topic, boolean drain) {
        if (kind == Kind.NO_CUT || kind == Kind.COSTLY_CUT) {
            return refused(topic);
        }
        if (isInUse(topic)) {
            Notice timeout = StatusCode.NOT_DRAINED.of("seconds", 30, "reason", "applications still use the source");
            return new TopicResult(
                    topic,
                    Errors.REQUEST_TIMED_OUT.code(),
                    timeout.text(),
                    Stream.concat(Stream.of(timeout), forwardNotes().stream()).toList());
        }
        FailoverLoss loss = FailoverLoss.ofReceipt(
                STOPPED_AT_MS, drain, recordsBehind() * partitions.get(topic), 0, dead, behindMs(), behindMs(), 0);
        return new TopicResult(topic, OK, dead ? "lag at failover unknown" : "lag 0", List.of(), loss);
    }

    private String receipt(String topic, boolean drain) {
        String rows = IntStream.range(0, partitions.get(topic))
                .mapToObj(i -> """
                        {"partition":%d,"lastMirroredOffset":5000,"endOffset":5001,"sourceEndOffset":5000,"recordsBehind":%d,
                         "sourceEndAgeMs":%d,"msBehind":%d,"sourceSilent":%b,"aborted":[]%s}""".formatted(
                                i,
                                recordsBehind(),
                                behindMs(),
                                behindMs(),
                                dead,
                                kind.reachesCut() ? ",\"truncated\":{\"offsets\":10,\"salvaged\":true}" : ""))
                .collect(Collectors.joining(","));
        String cut = switch (kind) {
            case CONSISTENT_CUT, STORED_CUT -> "\"cut\":{\"ageMs\":" + RECEIPT_CUT_AGE_MS + ",\"counted\":true},";
            case MISSED_CUT -> "\"cutMissed\":true,";
            case WITHOUT_CUT -> "\"differenceCodes\":[{\"code\":\"CUT_NOT_USED\",\"consequence\":\"TEARS\"}],";
            default -> "";
        };
        Notice difference = kind == Kind.WITHOUT_CUT
                ? StatusCode.CUT_NOT_USED.of()
                : StatusCode.CUT_MISSED
                        .of()
                        .with(
                                "reason",
                                StatusCode.CUT_LOG_TRUNCATED
                                        .of("partition", "orders-1")
                                        .cause());
        return """
                {%s"mirror":"prod","topic":"%s","stoppedAtMs":%d,"drained":%b,"offsetsAgeMs":%d,"differences":[%s],"partitions":[%s]}""".formatted(
                        cut,
                        topic,
                        STOPPED_AT_MS,
                        drain,
                        dead ? 83_000 : offsetsAgeMs(),
                        kind == Kind.MISSED_CUT || kind == Kind.WITHOUT_CUT ? '"' + difference.text() + '"' : "",
                        rows);
    }
}
