package io.kagami.mirror.sync.offsets;

import static io.kagami.mirror.MirrorFixture.TOPIC_ID;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.core.offsets.SyncedOffset;
import io.kagami.mirror.core.offsets.SyncedOffset.State;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.mirror.sync.core.GroupFact;
import io.kagami.mirror.sync.core.GroupFact.DeadLetters;
import io.kagami.mirror.sync.core.GroupFact.ShareRepeats;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The questions of a report must not read the offsets of all groups. */
class SyncedGroupsTest {
    private static final List<String> TOPICS = List.of("t", "absent");

    private final MirrorFixture fixture = new MirrorFixture();
    private final Map<SyncedOffsets.Key, Long> rows = new HashMap<>();
    private final SyncedGroups synced = new SyncedGroups(fixture.mirror);
    private int reads;

    @BeforeEach
    void storeGroups() {
        fixture.synced.put("last", arguments -> {
            reads++;
            return Stream.ofNullable(rows.get((SyncedOffsets.Key) arguments[1]))
                    .mapToLong(Long::longValue)
                    .findAny();
        });
        fixture.synced.put(
                "put",
                arguments -> Stages.after(() -> ((Map<?, ?>) arguments[1])
                        .forEach((key, value) -> rows.put((SyncedOffsets.Key) key, (Long) value))));
        store(IntStream.range(0, 100)
                .mapToObj(i -> offset("g" + i, State.SYNCED))
                .toList());
    }

    private static GroupFact offset(String group, State state) {
        return new GroupFact.Offset(new SyncedOffsets.Key(group, TOPIC_ID, 0), new SyncedOffset(1, state));
    }

    private void store(List<GroupFact> facts) {
        fixture.result(synced.put(facts));
        reads = 0;
    }

    @Test
    void oneOffsetShowsThatATopicHasGroups() {
        assertThat(synced.hasGroups(TOPICS)).isTrue();
        assertThat(reads).isEqualTo(1);

        store(IntStream.range(0, 100).mapToObj(i -> offset("g" + i, State.GONE)).toList());
        assertThat(synced.hasGroups(TOPICS)).isFalse();
    }

    @Test
    void onlyTheOffsetsOfWantedGroupsAreRead() {
        store(List.of(offset("g8", State.GONE)));
        assertThat(synced.groupsOf(TOPICS, List.of("g7", "g8")::contains)).containsExactly("g7");
        assertThat(reads).isEqualTo(2);
        assertThat(synced.groupsOf(List.of("t"), List.of("g7", "g8")::contains)).containsExactly("g7");
    }

    @Test
    void notesAreFoundWithoutTheOtherGroupsAndOnlyWhileTheSourceHasAnOffset() {
        DeadLetters queue = new DeadLetters("g7", TOPIC_ID);
        ShareRepeats repeats = new ShareRepeats("g7", TOPIC_ID, 3);
        store(List.of(queue, repeats, new DeadLetters("g8", TOPIC_ID), offset("g8", State.GONE)));
        assertThat(synced.notes(TOPICS, DeadLetters.class)).containsExactly(queue);
        assertThat(reads).isLessThan(10);
        assertThat(synced.notes(TOPICS, ShareRepeats.class)).containsExactly(repeats);
        assertThat(synced.notes(List.of("absent"), ShareRepeats.class)).isEmpty();
    }
}
