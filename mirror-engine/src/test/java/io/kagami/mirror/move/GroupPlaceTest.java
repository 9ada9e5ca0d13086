package io.kagami.mirror.move;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.move.GroupPlace.Verdict;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class GroupPlaceTest {
    private static Map<TopicPartition, Long> offsets(Long offset) {
        return offset == null ? Map.of() : Map.of(new TopicPartition("t", 0), offset);
    }

    @ParameterizedTest
    @CsvSource({
        // source, target, active there, left, replaced, switched
        "5,  , false,  ,  , false, MOVABLE",
        "5, 5, false,  ,  , false, MOVABLE",
        "5, 4, false,  ,  , false, TRIED_ON_TARGET",
        "5,  , true,   ,  , false, ACTIVE_ON_TARGET",
        "6, 5, false, 5,  , false, MOVABLE",
        "6, 4, false, 5, 4, false, MOVABLE",
        "5, 7, false, 5, 4, false, TRIED_ON_TARGET",
        "5, 5, false, 5,  , true,  MOVED",
        "5, 9, false, 5,  , true,  MOVED",
        "5, 5, true,  5,  , true,  MOVED",
        " , 9, false, 5,  , true,  MOVED",
        "5,  , false, 5,  , true,  MOVABLE",
        "6, 5, false, 6, 5, true,  MOVABLE",
        "6, 5, false, 5,  , true,  MOVABLE",
        "6, 5, true,  5,  , true,  ON_BOTH",
        "6, 9, false, 5,  , true,  ON_BOTH",
        "4, 9, false, 5,  , true,  ON_BOTH"
    })
    void onlyOffsetsThatTheMoveHasSetAreReplaced(
            Long source, Long target, boolean active, Long left, Long replaced, boolean switched, Verdict verdict) {
        assertThat(new GroupPlace(
                                offsets(source),
                                offsets(target),
                                active,
                                offsets(left),
                                offsets(replaced),
                                Map.of(),
                                switched)
                        .verdict())
                .isEqualTo(verdict);
    }

    @ParameterizedTest
    @CsvSource({
        "9, 5, false, MOVABLE",
        "5, 5, false, MOVABLE",
        "5, 7, false, NEVER_LEFT",
        "5, 5, true, NEVER_LEFT",
        "9, 7, false, TRIED_ON_TARGET"
    })
    void aGroupReturnsToTheOffsetThatItHasLeftUnlessItNeverWent(
            long source, long target, boolean active, Verdict verdict) {
        assertThat(new GroupPlace(offsets(source), offsets(target), active, Map.of(), Map.of(), offsets(5L), false)
                        .verdict())
                .isEqualTo(verdict);
    }

    @ParameterizedTest
    @CsvSource({"5, false", "7, false", "8, true"})
    void anOffsetThatAnUnfinishedReturnHasSetIsNoCommit(long source, boolean committed) {
        assertThat(new GroupPlace(offsets(source), offsets(9L), false, offsets(5L), Map.of(), offsets(7L), true)
                        .hasCommittedSince())
                .isEqualTo(committed);
    }
}
