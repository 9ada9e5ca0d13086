package io.kagami.raft.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.raft.CrashDisk;
import io.kagami.raft.Node;
import io.kagami.raft.Numbers;
import io.kagami.raft.core.Entry;
import io.kagami.raft.core.HardState;
import io.kagami.raft.core.Member;
import io.kagami.raft.core.Membership;
import io.kagami.raft.core.MembershipChange;
import io.kagami.raft.disk.Disk;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Files that are intact by themselves, but do not make a log that this node may vote with. */
class MisplacedFilesTest {
    private static final String LOG = "log-00000000000000000001.raft";
    private static final List<Member> MEMBERS = IntStream.rangeClosed(1, 3)
            .mapToObj(id -> new Member(new Node(id, new UUID(id, id), ""), 0))
            .toList();
    private static final Membership FOUNDERS = new Membership(0, MEMBERS.subList(0, 2), List.of());

    private final CrashDisk disk = new CrashDisk(new Random(1), false);

    private static Entry entry(long index) {
        return new Entry(index, 1, Entry.Kind.COMMAND, Numbers.entry(index, 0));
    }

    private FileRaftStore member() {
        FileRaftStore store = new FileRaftStore(disk);
        store.load();
        store.saveHardState(
                new HardState(1, null, new HardState.Seat(MEMBERS.getFirst().node(), FOUNDERS, 0, true)));
        store.append(List.of(entry(1)));
        return store;
    }

    private void assertDamaged() {
        assertThatThrownBy(() -> new FileRaftStore(disk).load()).isInstanceOf(StoreDamaged.class);
    }

    @ParameterizedTest
    @CsvSource({"2, 1, 2", "1, 2, 3", "1, 1, 3", "1, 1, 1"})
    void aLogFileHasTheIndexesOfItsNameWithoutAGap(long inHeader, long first, long second) throws IOException {
        member();
        try (Disk.OutFile out = disk.create(LOG)) {
            out.write(Frames.fileHeader(inHeader));
            out.write(Frames.frame(List.of(entry(first))));
            out.write(Frames.frame(List.of(entry(second))));
        }

        assertDamaged();
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 3})
    void anAppendMustContinueTheLog(long index) {
        FileRaftStore store = member();

        assertThatThrownBy(() -> store.append(List.of(entry(index)))).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void aLogWithoutAnyRecordOfTheVoteIsRefused() {
        member();
        disk.list().stream().filter(name -> !name.equals(LOG)).forEach(disk::delete);

        assertDamaged();
        assertThat(new FileRaftStore(disk).repairForStart(new UUID(9, 9))).isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void oneOfTwoVotersRestoresItsVoteUnlessALearnerMayHaveBeenPromoted(boolean learner) {
        FileRaftStore store = member();
        store.saveApplied(1, FOUNDERS);
        if (learner) {
            MembershipChange added = new MembershipChange(
                    MembershipChange.Step.ADD_LEARNER,
                    MEMBERS.getLast(),
                    new Membership(2, FOUNDERS.voters(), List.of(MEMBERS.getLast())));
            store.append(List.of(new Entry(2, 1, Entry.Kind.MEMBERSHIP, added.encode())));
        }
        disk.delete(StateFile.GROUP);

        assertThat(new FileRaftStore(disk).repairForStart(new UUID(9, 9))).isEqualTo(!learner);
    }
}
