package io.kagami.mirror.copy.start;

import static io.kagami.mirror.MirrorFixture.TOPIC_ID;
import static io.kagami.mirror.MirrorFixture.stopped;
import static io.kagami.mirror.Ports.port;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.operation.TopicResults;
import io.kagami.mirror.ports.LocalAcls;
import io.kagami.mirror.ports.LocalCluster;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.status.TruncationPreview;
import io.kagami.mirror.status.TruncationPreview.Identity;
import io.kagami.mirror.status.TruncationPreview.Range;
import io.kagami.mirror.status.TruncationPreview.Recopy;
import io.kagami.mirror.status.TruncationPreview.RecopyReason;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The topic "t" has failed over, and is started again. */
class ExistingTopicCheckTest {
    private static final String STARTED = "rejoin acls adopt";
    private static final Map<String, Uuid> IDS =
            Map.of("own", TOPIC_ID, "other", new Uuid(7, 7), "third", new Uuid(8, 8), "zero", Uuid.ZERO_UUID);

    private final MirrorFixture fixture = new MirrorFixture();
    private final List<String> steps = new ArrayList<>();
    private final List<LedgerEntry> findings = new ArrayList<>();
    private final Map<String, CompletableFuture<Void>> responses = new HashMap<>();
    private TruncationPreview preview = TruncationPreview.NOTHING;
    private boolean aclsSynced = true;
    private List<Object> adopted;

    @BeforeEach
    void failOver() {
        fixture.setRole(stopped());
        fixture.cluster.put("sourceClusterIds", any -> Map.of("m", "source", "twin", "source", "foreign", "elsewhere"));
        fixture.cluster.put("acls", any -> port(LocalAcls.class, "alter", lock -> step("lock")));
        fixture.cluster.put("adoptMirrorTopic", arguments -> {
            adopted = List.of(arguments);
            return step("adopt");
        });
        fixture.ledger.put("addFinding", arguments -> {
            findings.add((LedgerEntry) arguments[0]);
            return step("ledger");
        });
    }

    private CompletableFuture<Void> step(String name) {
        steps.add(name);
        return responses.getOrDefault(name, completedFuture(null));
    }

    private CompletableFuture<TopicResult> start(Flag... flags) {
        return new ExistingTopicCheck(
                        fixture.mirror,
                        fixture.source,
                        (topic, permits, memory) -> completedFuture(preview),
                        topics -> step("acls").thenApply(done -> aclsSynced),
                        topic -> step("rejoin"),
                        fixture.client.topics.get("t"),
                        fixture.topics.get("t"),
                        Set.of(flags))
                .run();
    }

    /** @param refusal null if the topic must be started */
    private void assertOutcome(StatusCode refusal, Flag... flags) {
        TopicResult result = fixture.result(start(flags), 1_000);
        assertThat(result.errorCode() == 0).isEqualTo(refusal == null);
        assertThat(result.causes())
                .map(Notice::code)
                .isEqualTo(Stream.ofNullable(refusal).map(StatusCode::name).toList());
        assertThat(String.join(" ", steps)).isEqualTo(refusal == null ? STARTED : "");
    }

    private static TruncationPreview preview(String finding, Identity identity) {
        List<Range> range = List.of(new Range(0, 3, 5, ""));
        return new TruncationPreview(
                finding.equals("problem") ? List.of("no leader") : List.of(),
                finding.equals("diverged") ? range : List.of(),
                finding.equals("unrelated") ? range : List.of(),
                finding.equals("permitted") ? range : List.of(),
                List.of(),
                identity);
    }

    private void identify(String mirror, String mirroredId, String sourceId) {
        TopicRole role = new TopicRole.Writable(new TopicRole.Stop(mirror, false, false, false, Set.of()), null);
        fixture.topics.put("t", new LocalTopic("t", TOPIC_ID, 1, role, IDS.get(mirroredId), 1, -1, 0));
        fixture.client.putTopic("t", IDS.get(sourceId), 1, Errors.NONE);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
        # the last mirror, the ID that it has mirrored, the source's ID, refusal
        m,       own,   own,
        m,       own,   other, TOPIC_ID_DIFFERS
        m,       other, other,
        m,       other, own,   TOPIC_ID_DIFFERS
        m,       other, third, TOPIC_ID_DIFFERS
        m,       zero,  zero,
        m,       zero,  other,
        twin,    zero,  own,
        twin,    zero,  zero,  TOPIC_ID_DIFFERS
        twin,    zero,  other, TOPIC_ID_DIFFERS
        foreign, own,   other, TOPIC_NAME_TAKEN
        """)
    void evenARecopyNeedsTheSameTopic(String mirror, String mirroredId, String sourceId, StatusCode refusal) {
        identify(mirror, mirroredId, sourceId);
        assertOutcome(refusal, Permit.RECOPY);
        assertThat(adopted)
                .isEqualTo(refusal == null ? List.of("m", "t", IDS.get(sourceId), Set.of(Permit.RECOPY)) : null);
    }

    @ParameterizedTest
    @CsvSource({
        "nothing, SAME, FORCE, ",
        "nothing, NO_RECORDS, FORCE, ",
        "nothing, OTHER, RECOPY, TOPIC_ID_DIFFERS",
        "nothing, UNKNOWN, RECOPY, TOPIC_ID_DIFFERS",
        "problem, SAME, RECOPY, START_NOT_COMPARED",
        "diverged, SAME, FORCE, START_WOULD_TRUNCATE",
        "diverged, SAME, RECOPY, "
    })
    void onlyItsRecordsIdentifyATopicThatHasGainedAnId(
            String finding, Identity identity, Permit option, StatusCode refusal) {
        identify("m", "zero", "other");
        preview = preview(finding, identity);
        assertOutcome(refusal, option);
    }

    @ParameterizedTest
    @CsvSource({
        "permitted, TRUNCATE_LOCAL, ",
        "diverged, FORCE, START_WOULD_TRUNCATE",
        "unrelated, TRUNCATE_LOCAL, START_UNALIGNED",
        "problem, FROM_SCRATCH, START_NOT_COMPARED",
        "unrelated, RECOPY, "
    })
    void noRecordIsTruncatedWithoutAPermit(String finding, Permit option, StatusCode refusal) {
        preview = preview(finding, Identity.OTHER);
        assertOutcome(refusal, option);
    }

    @ParameterizedTest
    @CsvSource({"1, PARTITIONS_REMOVED", "2, ", "3, "})
    void theSourceNeedsEveryPartition(int onSource, StatusCode refusal) {
        fixture.addTopic("t", 2);
        fixture.client.putTopic("t", TOPIC_ID, onSource, Errors.NONE);
        assertOutcome(refusal, Permit.RECOPY);
    }

    @Test
    void itsCopyOnTheSourceMustHaveStopped() {
        fixture.client.mirrorFrom("destination", Desired.MIRRORING);
        assertThat(fixture.result(start(Permit.RECOPY), 1_000).errorCode()).isEqualTo(Errors.INVALID_REQUEST.code());
        fixture.client.describeMirrors(Errors.CLUSTER_AUTHORIZATION_FAILED, List.of());
        assertThat(fixture.result(start(Permit.RECOPY), 1_000).errorCode()).isEqualTo(Errors.NETWORK_EXCEPTION.code());
        fixture.client.mirrorFrom("destination", Desired.STOPPED);
        assertOutcome(null);
    }

    private void findGap(RecopyReason reason) {
        preview = new TruncationPreview(
                List.of(), List.of(), List.of(), List.of(), List.of(new Recopy(0, reason, 3, 5)), Identity.SAME);
    }

    @ParameterizedTest
    @CsvSource({
        "DELETED, FORCE, START_KEEPS_GAPS, true",
        "DELETED, RESTORE, RESTORE_RECOPIES, false",
        "HELD, RESTORE, RESTORE_SKIPS_RECOPY, true",
        "REPLACED, RESTORE, RESTORE_MISSES_VALUES, true",
        "LOST, RESTORE, RESTORE_MISSES_RECORDS, true"
    })
    void aDifferenceThatStaysGoesIntoTheLedger(RecopyReason reason, String flag, StatusCode notice, boolean recorded) {
        findGap(reason);
        assertThat(fixture.result(start(Flag.named(flag)), 1_000).causes())
                .map(Notice::code)
                .containsExactly(notice.name());
        assertThat(findings)
                .map(entry ->
                        List.<Object>of(entry.kind(), entry.firstOffset(), entry.lastOffset(), entry.isIrreparable()))
                .isEqualTo(
                        recorded
                                ? List.of(List.of(LedgerEntry.Kind.COPY_SUSPECT, 3L, 4L, reason == RecopyReason.LOST))
                                : List.of());
    }

    @ParameterizedTest
    @CsvSource({
        "rejoin, rejoin",
        "ledger, rejoin ledger",
        "lock, rejoin ledger acls lock",
        "adopt, rejoin ledger acls lock adopt"
    })
    void eachStepNeedsTheOneBeforeIt(String failing, String expected) {
        findGap(RecopyReason.DELETED);
        aclsSynced = false;
        responses.put(failing, failedFuture(new LocalCluster.Refused(Errors.NOT_CONTROLLER.code(), "no quorum")));
        assertThat(fixture.result(start(), 1_000).errorCode()).isEqualTo(Errors.NOT_CONTROLLER.code());
        assertThat(String.join(" ", steps)).isEqualTo(expected);
    }

    @Test
    void aDryRunChangesNothing() {
        findGap(RecopyReason.DELETED);
        assertThat(fixture.result(start(Permit.DRY_RUN), 1_000).errorCode()).isZero();
        assertThat(steps).isEmpty();
    }

    @Test
    void aLaterCommandWins() {
        responses.put("acls", new CompletableFuture<>());
        CompletableFuture<TopicResult> result = fixture.run(start(), 1_000);
        fixture.setRole(stopped());
        responses.get("acls").complete(null);
        assertThat(fixture.result(result)).isEqualTo(TopicResults.superseded("t"));
        assertThat(adopted).isNull();
    }
}
