package io.kagami.raft.consensus;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.raft.Node;
import io.kagami.raft.core.Entry;
import io.kagami.raft.core.HardState;
import io.kagami.raft.core.Member;
import io.kagami.raft.core.Membership;
import io.kagami.raft.core.Progress;
import io.kagami.raft.core.Snapshot;
import io.microraft.impl.state.RaftState;
import java.util.List;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The member has generation 5 and is in term 3. It has a snapshot at index 2 of term 1, and the entries 3 and 4 of term 2. */
class ProgressRulesTest {
    private static final Node NODE = new Node(1, new UUID(1, 1), "");
    private static final Member SELF = new Member(NODE, 5);

    private static RaftState state(boolean voted) {
        Membership voters = new Membership(0, List.of(SELF), List.of());
        HardState hardState = new HardState(3, voted ? SELF : null, new HardState.Seat(NODE, voters, 5, true));
        List<Entry> entries = LongStream.of(3, 4)
                .mapToObj(index -> new Entry(index, 2, Entry.Kind.NO_OP, new byte[0]))
                .toList();
        return RaftState.restore(
                Models.GROUP,
                Models.restored(SELF, hardState, new Snapshot(2, 1, voters, new byte[1]), entries, 100),
                100,
                Models.FACTORY);
    }

    @ParameterizedTest
    @CsvSource({
        "true,  5, 3, true,  4, 2, false",
        "false, 5, 3, false, 4, 2, false",
        "false, 5, 3, true,  4, 2, true",
        "true,  6, 1, false, 0, 0, true",
        "false, 4, 9, true,  9, 9, false",
        "true,  5, 4, false, 0, 0, true",
        "false, 5, 2, true,  9, 2, false",
        "true,  5, 3, false, 5, 0, true",
        "true,  5, 3, false, 3, 3, true",
        "true,  5, 3, false, 4, 0, false",
        "true,  5, 3, false, 1, 1, false"
    })
    void aMemberIsRolledBackIfOthersHaveSeenALaterSeatTermVoteOrEntry(
            boolean voted,
            long generation,
            long term,
            boolean seenVoting,
            long index,
            long indexTerm,
            boolean forgotten) {
        Progress seen = new Progress(new Member(NODE, generation), term, seenVoting, index, indexTerm);

        assertThat(ProgressRules.forgotten(seen, SELF, state(voted))).isEqualTo(forgotten);
    }

    @Test
    void entriesOfAnEarlierTermArePromisedOnlyOnceTheyAreCommitted() {
        assertThat(ProgressRules.own(SELF, state(true))).isEqualTo(new Progress(SELF, 3, true, 2, 1));
    }
}
