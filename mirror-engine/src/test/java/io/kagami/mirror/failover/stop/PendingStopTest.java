package io.kagami.mirror.failover.stop;

import static io.kagami.mirror.MirrorFixture.MIRRORED;
import static io.kagami.mirror.MirrorFixture.stopped;
import static io.kagami.mirror.Ports.port;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.OperationRequest;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.TopicRequest;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.core.role.TopicRole.Refill;
import io.kagami.mirror.core.role.TopicRole.Trigger;
import io.kagami.mirror.cut.coordinator.CutReview;
import io.kagami.mirror.operation.Operation;
import io.kagami.mirror.operation.TestOperations;
import io.kagami.mirror.ports.LocalCluster;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalOperations;
import io.kagami.mirror.status.StatusSnapshot;
import io.kagami.mirror.status.Statuses;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A command stops the topics "t" and "u". It was stored at index 2 of the metadata, and each role that a test sets has the next index from there on. */
class PendingStopTest {
    private final MirrorFixture fixture = new MirrorFixture();
    private StatusSnapshot statuses = Statuses.snapshot();
    private PendingStop stop;

    @BeforeEach
    void mirror() {
        fixture.addTopic("u", 1);
        fixture.cluster.put("operations", any -> port(LocalOperations.class, "of", mirror -> List.of()));
    }

    private static Set<Flag> flags(String names) {
        return Stream.ofNullable(names)
                .flatMap(all -> Stream.of(all.split(" ")))
                .map(Flag::named)
                .collect(Collectors.toSet());
    }

    private static OperationRequest request(String flags, String... exclude) {
        return OperationRequest.stop("id", new TopicRequest(List.of("all"), List.of(exclude), flags(flags)), 0);
    }

    private List<String> admit(Operation operation) {
        stop = new PendingStop(fixture.mirror, fixture.source, operation);
        stop.begin();
        return admit();
    }

    private List<String> admit(String flags) {
        return admit(TestOperations.resume(fixture.loop, request(flags), 0, 2));
    }

    private List<String> admit() {
        return stop.admit(statuses).stream().map(LocalTopic::name).toList();
    }

    private void setRole(TopicRole role, boolean afterCommand) {
        fixture.setRole(role);
        if (afterCommand) {
            fixture.setRole(role);
        }
    }

    /** Ends the operation. */
    private StatusCode refusal(String topic) {
        return TestOperations.results(stop.operation()).stream()
                .filter(result -> result.topic().equals(topic) && result.errorCode() != 0)
                .map(result -> StatusCode.valueOf(result.causes().getFirst().code()))
                .findAny()
                .orElse(null);
    }

    @Test
    void anExclusionThatWorksOnlyAsAGlobRefusesTheCommand() {
        fixture.addTopic("test-1", 1);
        assertThatThrownBy(() -> admit(TestOperations.begin(fixture.loop, request(null, "test*"))))
                .isInstanceOf(LocalCluster.Refused.class);
        assertThat(admit(TestOperations.begin(fixture.loop, request(null, "test.*"))))
                .containsExactly("t", "u");
    }

    @ParameterizedTest
    @CsvSource({"false, 120000, ", "true, 0, SUPERSEDED", "false, 120001, OPERATION_EXPIRED"})
    void aResumedStopLeavesATopicAloneThatWasStartedAgainOrLongAgo(
            boolean startedAgain, long ageMs, StatusCode expected) {
        setRole(MIRRORED, startedAgain);
        assertThat(admit(TestOperations.resume(fixture.loop, request("FORCE"), ageMs, 2))
                        .contains("t"))
                .isEqualTo(expected == null);
        assertThat(refusal("t")).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
        # the command, the stop that the topic has, whether that is later than the command, refusal
        CONSISTENT,            FORCE,      true,  CUT_TOPICS_STOPPED
        CONSISTENT,            FORCE,      false,
        CONSISTENT,            CONSISTENT, true,
        FORCE,                 CONSISTENT, true,
        OFFSET_GAP,            FORCE,      false, OFFSET_GAP_MISSED
        OFFSET_GAP,            OFFSET_GAP, true,
        OFFSET_GAP STORED_GAP, FORCE,      false,
        OFFSET_GAP STORED_GAP, FORCE,      true,  OFFSET_GAP_MISSED
        DRAIN,                 FORCE,      true,  TOPIC_REFUSED
        DRAIN,                 FORCE,      false,
        DRAIN,                 DRAIN,      true,
        """)
    void aStoppedTopicSucceedsOnlyIfItHasWhatTheCommandPromises(
            String flags, Permit option, boolean later, StatusCode expected) {
        setRole(stopped(option), later);
        assertThat(admit(flags)).containsExactly("u");
        assertThat(stop.alreadyStopped().contains("t")).isEqualTo(expected == null);
        assertThat(refusal("t")).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        ", CONSISTENT, false, true",
        ", FORCE, false, false",
        "COVERED_OFFSETS, CONSISTENT, false, false",
        ", CONSISTENT, true, false"
    })
    void anOpenModeContinuesThatOfTheStoppedTopics(
            String flags, Permit option, boolean admitsOthers, boolean consistent) {
        setRole(stopped(option), true);
        admit(flags);
        stop.chooseMode(Assessment.of(admitsOthers ? fixture.topics("u") : List.of(), Map.of()));
        assertThat(stop.options().isConsistent()).isEqualTo(consistent);
    }

    @Test
    void aFailoverThatHasFoundACutIsConsistent() {
        admit((String) null);
        stop.chooseMode(Assessment.of(fixture.topics("t u"), Map.of())
                .with(new CutReview(null, 0, false, Map.of(), List.of(), Set.of(), List.of())));
        assertThat(stop.options().recorded()).containsExactly(Permit.CONSISTENT);
    }

    @ParameterizedTest
    @CsvSource({"DRAIN, -1, DRAIN_OF_FAILED", "DRAIN, 0, ", "FORCE, -1, "})
    void aPermanentFailureTakesATopicOutOfADrain(String flags, int attempt, StatusCode expected) {
        assertThat(admit(flags)).containsExactly("t", "u");
        statuses = Statuses.snapshot(Statuses.failed("t", attempt, StatusCode.SUPERSEDED.of()));
        assertThat(admit().contains("t")).isEqualTo(expected == null);
        statuses = Statuses.snapshot();
        assertThat(admit().contains("t")).isEqualTo(expected == null);
        assertThat(refusal("t")).isEqualTo(expected);
    }

    @Test
    void soDoesAPause() {
        admit("DRAIN");
        fixture.setRole(new TopicRole.Mirrored("m", true, Refill.NONE, Trigger.NONE, Set.of()));
        assertThat(admit()).containsExactly("u");
        assertThat(refusal("t")).isNotNull();
    }

    @Test
    void aBufferIsDrainedButNeverFailedOver() {
        fixture.setSizes(1 << 20, 1 << 20);
        assertThat(admit("DRAIN")).containsExactly("t", "u");
        assertThat(admit("FORCE")).isEmpty();
        assertThat(refusal("t")).isEqualTo(StatusCode.NOT_ON_BUFFER);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
        # flags, when the recopy of "t" has begun, the topics that still stop
        ,           never,    t u
        ,           before,   t u
        ,           after,    u
        ,           proposed, u
        CONSISTENT, never,    t u
        CONSISTENT, after,    ''
        FORCE,      after,    t u
        DRAIN FORCE, after,   u
        """)
    void aRecopyThatBeginsAfterTheAdmissionNeedsForce(String flags, String begins, String expected) {
        TopicRole recopying = new TopicRole.Mirrored("m", false, Refill.RECOPY, Trigger.NONE, Set.of());
        if (begins.equals("before")) {
            fixture.setRole(recopying);
        }
        List<String> admitted = admit(flags);
        if (!begins.equals("before")) {
            fixture.setRole(begins.equals("after") ? recopying : MIRRORED);
        }
        assertThat(String.join(" ", stop.withoutRecopies(admitted, begins.equals("proposed") ? Set.of("t") : Set.of())))
                .isEqualTo(expected);
        assertThat(refusal("t")).isEqualTo(expected.contains("t") ? null : StatusCode.RECOPY_BEGAN);
    }

    @ParameterizedTest
    @CsvSource({"CONSISTENT, false, false", "CONSISTENT FORCE, true, true", "COVERED_OFFSETS, true, false"})
    void aTopicThatIsForwardedAfterTheAdmissionKeepsAllFromTheCut(String flags, boolean forwarded, boolean refused) {
        List<String> admitted = admit(flags);
        fixture.setRole(forwarded ? new TopicRole.Forwarded(MIRRORED, false) : MIRRORED);
        fixture.setRole(MIRRORED);
        assertThat(stop.unlessForwarded(admitted)).isEqualTo(refused ? List.of() : List.of("t", "u"));
        assertThat(refusal("u")).isEqualTo(refused ? StatusCode.CUT_FORWARDED : null);
    }

    @ParameterizedTest
    @CsvSource({", true, STOP_OF_PEER_COPY", ", false, ", "FORCE, true, ", "DRAIN, true, "})
    void theCopyOfAnActivePeerNeedsForceOrADrain(String flags, boolean paired, StatusCode expected) {
        MirrorFixture prefixed = new MirrorFixture(Map.of("topics.prefix", "eu."));
        prefixed.addTopic("eu.t", 1);
        prefixed.cluster.put("isPaired", any -> paired);
        stop = new PendingStop(
                prefixed.mirror, prefixed.source, TestOperations.begin(prefixed.loop, request(flags, "t")));
        assertThat(admit().contains("eu.t")).isEqualTo(expected == null);
        assertThat(refusal("eu.t")).isEqualTo(expected);
    }
}
