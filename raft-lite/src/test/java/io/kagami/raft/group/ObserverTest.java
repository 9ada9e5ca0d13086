package io.kagami.raft.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.raft.Node;
import io.kagami.raft.Numbers;
import io.kagami.raft.RaftConfig;
import io.kagami.raft.core.Entry;
import io.kagami.raft.core.Membership;
import io.kagami.raft.wire.Message;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class ObserverTest {
    private static final Node LEADER = new Node(1, new UUID(1, 1), "node1");
    private static final Membership VOTERS = Membership.founders(List.of(LEADER));

    private final Numbers machine = new Numbers();
    private final RaftConfig config = RaftConfig.joining(new Node(2, new UUID(2, 2), "node2"), List.of("node1"));
    private final Links links = new Links(config, (address, message) -> {}, () -> 0);
    private final Observer observer = new Observer(
            false, new AppliedLog(machine, new Proposer(1, config.limits(), links, () -> 0), 0), links, () -> 0, 0);

    private void entries(long request, long term, long... indexes) {
        observer.receive(
                LEADER,
                new Message.Entries(
                        request,
                        term,
                        9,
                        LongStream.of(indexes)
                                .mapToObj(index -> new Entry(index, term, Entry.Kind.COMMAND, Numbers.entry(index, 0)))
                                .toList()));
    }

    /** A snapshot of two chunks: its last index, and one number. */
    private void chunk(long request, long term, long snapshotIndex, int number, long value) {
        observer.receive(
                LEADER,
                new Message.Chunk(
                        request,
                        term,
                        snapshotIndex,
                        1,
                        VOTERS,
                        number,
                        2,
                        ByteBuffer.allocate(Long.BYTES).putLong(0, value)));
    }

    @Test
    void onlyTheNextEntriesOfTheAwaitedResponseOfACurrentLeaderAreApplied() {
        entries(0, 2, 1, 2);
        entries(0, 2, 3);
        entries(1, 1, 3);
        entries(1, 2, 4);
        assertThat(machine.seen).containsExactly(1L, 2L);

        entries(2, 2, 2, 3);
        assertThat(machine.seen).containsExactly(1L, 2L, 3L);
    }

    @Test
    void aSnapshotIsRestoredOnlyIfItIsNewerAndAllItsChunksAreOfOneLeader() {
        entries(0, 1, 1, 2);
        chunk(1, 1, 2, 0, 2);
        chunk(2, 1, 2, 1, 70);
        chunk(3, 1, 5, 0, 5);
        chunk(4, 2, 5, 1, 71);
        chunk(5, 2, 5, 0, 5);
        chunk(6, 2, 6, 1, 72);
        assertThat(machine.seen).containsExactly(1L, 2L);

        chunk(7, 2, 6, 0, 6);
        chunk(8, 2, 6, 1, 73);
        assertThat(machine.seen).containsExactly(73L);
    }
}
