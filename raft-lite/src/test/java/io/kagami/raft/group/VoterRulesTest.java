package io.kagami.raft.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.raft.Node;
import io.kagami.raft.ProposalFailed;
import io.kagami.raft.Quorum;
import io.kagami.raft.RaftConfig;
import io.kagami.raft.Transport;
import io.kagami.raft.core.Membership;
import io.kagami.raft.wire.Message;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Node 1 leads. */
class VoterRulesTest {
    private static final UUID ANY = new UUID(0, 0);

    private long nowMs;
    private final Links links = new Links(RaftConfig.single(node(1)), Transport.none(), () -> nowMs);
    private final Feed feed = new Feed(1, null, links, 1, () -> nowMs);

    private static Node node(int id) {
        return new Node(id, new UUID(1, id), "host" + id + ":1");
    }

    private static Membership voters(int count) {
        return Membership.founders(
                IntStream.rangeClosed(1, count).mapToObj(VoterRulesTest::node).toList());
    }

    private static void assertOutcome(boolean allowed, int id, Supplier<Node> change) {
        if (allowed) {
            assertThat(change.get()).isEqualTo(node(id));
        } else {
            assertThatThrownBy(change::get).isInstanceOf(ProposalFailed.class);
        }
    }

    private void observe(Node observer, boolean voterRole) {
        links.heard(observer);
        feed.receive(observer, new Message.Fetch(1, voterRole, 0, 0, 0));
    }

    @ParameterizedTest
    @CsvSource({
        "1, 1, 1, false",
        "2, 1, 2, true",
        "2, 1, 1, false",
        "3, 3, 2, true",
        "3, 2, 3, true",
        "3, 2, 2, false",
        "4, 3, 2, true",
        "4, 2, 2, false",
        "5, 3, 5, true",
        "5, 3, 3, false",
        "3, 3, 4, false"
    })
    void aRemovalMustLeaveALiveMajority(int voters, int live, int removed, boolean allowed) {
        IntStream.rangeClosed(2, live).forEach(id -> links.heard(node(id)));
        assertOutcome(
                allowed,
                removed,
                () -> VoterRules.toRemove(removed, ANY, voters(voters), links).node());
    }

    @ParameterizedTest
    @CsvSource({"2, true", "9, false"})
    void aRemovalMustNameTheVotersOwnDirectory(long directory, boolean allowed) {
        assertOutcome(
                allowed,
                2,
                () -> VoterRules.toRemove(2, new UUID(1, directory), voters(2), links)
                        .node());
    }

    @ParameterizedTest
    @CsvSource({
        "nothing,        2999, true",
        "nothing,        3000, false",
        "broker only,    0,    false",
        "voter,          0,    false",
        "no listener,    0,    false",
        "duplicate,      0,    false",
        "named duplicate, 0,   true"
    })
    void onlyOneLiveControllerThatCanReachTheLeaderBecomesAVoter(String problem, long silentMs, boolean allowed) {
        observe(node(2), !problem.equals("broker only"));
        if (problem.endsWith("duplicate")) {
            observe(new Node(2, new UUID(1, 9), "other:1"), true);
        }
        nowMs = silentMs;
        UUID directory = problem.startsWith("named") ? node(2).directoryId() : ANY;
        Node leader = problem.equals("no listener") ? node(1).withAddress("") : node(1);
        assertOutcome(
                allowed,
                2,
                () -> VoterRules.toAdd(2, directory, leader, voters(problem.equals("voter") ? 2 : 1), feed, links));
    }

    @Test
    void aSilentNodeIsDownOnlyOnceThisOneHasListenedLongEnough() {
        nowMs = 10_000;
        links.listen();
        nowMs += Quorum.Peer.DOWN_AFTER_MS - 1;
        assertThat(links.down(node(2))).isFalse();
        nowMs++;
        assertThat(links.down(node(2))).isTrue();
        assertThat(links.down(node(1))).isFalse();
    }
}
