package io.kagami.raft.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.raft.Node;
import io.kagami.raft.Numbers;
import io.kagami.raft.RaftConfig;
import io.kagami.raft.Transport;
import io.kagami.raft.consensus.Consensus;
import io.kagami.raft.consensus.KeepAlive;
import io.kagami.raft.core.HardState;
import io.kagami.raft.core.Membership;
import io.kagami.raft.core.Snapshot;
import io.kagami.raft.store.RaftStore;
import io.kagami.raft.wire.Message;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Node 1 has the leader's part, and another node asks it for its own removal. */
class VoterChangesTest {
    private static final long MEMBERSHIP_INDEX = 5;

    private final RaftConfig config = RaftConfig.single(node(1));
    private final Links links = new Links(config, Transport.none(), () -> 0);
    private final AppliedLog applied =
            new AppliedLog(new Numbers(), new Proposer(1, config.limits(), links, () -> 0), 0);
    private final VoterChanges changes = new VoterChanges(
            node(1), applied, new Handover(links, () -> 0), new Replacements(links, node -> true), links, () -> 0);
    private Snapshot snapshot;
    private Consensus leader;

    private static Node node(int id) {
        return new Node(id, new UUID(1, id), "host" + id + ":1");
    }

    private void storeVoters(int count) {
        Membership founders = Membership.founders(
                IntStream.rangeClosed(1, count).mapToObj(VoterChangesTest::node).toList());
        Membership voters = new Membership(MEMBERSHIP_INDEX, founders.voters(), List.of());
        snapshot = new Snapshot(MEMBERSHIP_INDEX, 1, voters, new Numbers().snapshot());
        HardState state = new HardState(1, null, new HardState.Seat(node(1), founders, 0, true));
        leader = new Consensus(
                config,
                null,
                new RaftStore.Stored(state, Optional.of(snapshot), List.of()),
                applied,
                new KeepAlive(() -> 0),
                () -> 0,
                new Random(1));
    }

    private void hearUpTo(int last) {
        IntStream.rangeClosed(2, last).forEach(id -> links.heard(node(id)));
    }

    private CompletableFuture<Void> remove(int id) {
        return changes.remove(leader, id, node(id).directoryId());
    }

    @ParameterizedTest
    @CsvSource({
        // The voters, the live ones, whether their membership is applied, and the sender with its generation.
        "3, 3, true,  2, 0, true",
        "2, 2, true,  2, 0, true",
        "3, 2, true,  2, 0, false",
        "5, 4, true,  2, 0, true",
        "5, 3, true,  2, 0, false",
        "3, 3, false, 2, 0, false",
        "3, 3, true,  4, 0, false",
        "3, 3, true,  2, 1, false",
        "3, 3, true,  1, 0, false"
    })
    void onlyAnotherCurrentVoterLeavesAndOnlyALiveMajority(
            int voters, int live, boolean isApplied, int sender, long generation, boolean begins) {
        storeVoters(voters);
        hearUpTo(live);
        if (isApplied) {
            applied.restore(snapshot);
        }

        changes.receive(leader, node(sender), new Message.Leave(generation));

        // Only an open change can refuse this removal.
        hearUpTo(voters);
        applied.restore(snapshot);
        assertThat(remove(2).isCompletedExceptionally()).isEqualTo(begins);
    }

    @Test
    void aRequestToLeaveDoesNotReplaceAnOpenChange() {
        storeVoters(3);
        hearUpTo(3);
        applied.restore(snapshot);
        CompletableFuture<Void> open = remove(3);

        changes.receive(leader, node(2), new Message.Leave(0));

        assertThat(open).isNotDone();
        changes.stop("The node is shutting down");
        assertThat(open).isCompletedExceptionally();
    }
}
