package io.kagami.mirror.failover.tail;

import static io.kagami.mirror.Ports.port;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.core.push.KeyPlacement;
import io.kagami.mirror.core.push.KeySurvey;
import io.kagami.mirror.core.push.SavedTarget;
import io.kagami.mirror.peer.MirrorPeers;
import io.kagami.mirror.peer.PushCalls;
import io.kagami.mirror.peer.PushCalls.TailRange;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The old topic has two partitions, and the new one three. Its first partition has a key at each offset, whose digest is that offset. */
class KeyPlacementsTest {
    private final MirrorFixture fixture = new MirrorFixture();

    /** The partition of the old topic that has all keys, or -1. */
    private int holder = 1;

    @BeforeEach
    void addPartition() {
        fixture.addTopic("t", 2);
    }

    private KeyPlacements newCoordinator() {
        PushCalls leader = port(
                PushCalls.class,
                Map.of(
                        "newKeys",
                                arguments -> {
                                    long offset = ((TailRange) arguments[2]).fromOffset();
                                    return completedFuture(new PushCalls.NewKeyStep(
                                            offset + 1, List.of(new KeySurvey.NewKey(offset, 0, 0, Map.of()))));
                                },
                        "oldKeys",
                                arguments -> {
                                    Map<Long, Long> found = ((List<?>) arguments[4])
                                            .stream()
                                                    .filter(digest -> arguments[1].equals(holder))
                                                    .collect(Collectors.toMap(Long.class::cast, digest -> 0L));
                                    return completedFuture(new PushCalls.OldKeyStep(
                                            1, true, new KeySurvey.OldKeys(Set.of(), List.of(), found)));
                                }));
        return new KeyPlacements(
                fixture.mirror, new TailComparer(fixture.mirror, port(MirrorPeers.class, "on", any -> leader)));
    }

    private CompletableFuture<KeyPlacement> place(KeyPlacements placements, long topicId, long end, boolean dryRun) {
        SavedTarget.Range empty = new SavedTarget.Range(0, 0);
        return placements.of(
                fixture.mirror.copyOf(fixture.topics.get("t")),
                new Uuid(0, topicId),
                List.of(new SavedTarget.Range(0, end), empty, empty),
                false,
                dryRun);
    }

    @ParameterizedTest
    @CsvSource({
        // Whether the first command was a dry run, and the stop is another one. The source's topic ID and end offset.
        "false, false, 2, 1, {0=1}",
        "false, false, 2, 2, '{0=1, 1=0}'",
        "true,  false, 2, 1, {0=0}",
        "false, true,  2, 1, {0=0}",
        "false, false, 3, 1, {0=0}"
    })
    void aKeyThatMayHaveBeenAppendedKeepsItsPartition(
            boolean dryRun, boolean otherStop, long topicId, long end, String expected) {
        fixture.result(place(newCoordinator(), 2, 1, dryRun));
        holder = 0;
        if (otherStop) {
            fixture.setRole(MirrorFixture.stopped());
        }

        assertThat(fixture.result(place(newCoordinator(), topicId, end, false)).listed())
                .hasToString(expected);
    }

    @Test
    void aSurveyIsRepeatedForATailThatHasGrown() {
        KeyPlacements placements = newCoordinator();
        fixture.result(place(placements, 2, 1, true));

        assertThat(fixture.result(place(placements, 2, 2, false)).listed()).containsOnlyKeys(0L, 1L);
    }

    @Test
    void aKeyWithoutAPlaceIsRefused() {
        holder = -1;

        assertThat(fixture.halt(place(newCoordinator(), 2, 1, false))).isEqualTo(StatusCode.TAIL_KEYS_UNPLACED);
    }

    @Test
    void aPlacementIsUsedOnlyOnceItIsStored() {
        fixture.storesRows = false;

        assertThat(fixture.error(place(newCoordinator(), 2, 1, false))).isEqualTo(Errors.NOT_COORDINATOR);
    }

    @Test
    void aPlacementIsDeletedOnlyAfterItsStop() {
        fixture.result(place(newCoordinator(), 2, 1, false));
        fixture.result(newCoordinator().prune());
        assertThat(fixture.rows).hasSize(1);

        fixture.setRole(MirrorFixture.MIRRORED);
        fixture.result(newCoordinator().prune());
        assertThat(fixture.rows).isEmpty();
    }
}
