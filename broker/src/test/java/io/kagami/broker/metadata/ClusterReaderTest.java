package io.kagami.broker.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.kagami.raft.Node;
import io.kagami.raft.StoreFault;
import io.kagami.raft.core.HardState;
import io.kagami.raft.core.Membership;
import io.kagami.raft.store.FileRaftStore;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClusterReaderTest {
    @TempDir
    Path directory;

    @Test
    void noToolFoundsAClusterInTheDirectoryOfANodeThatJoinsOthers() {
        ClusterReader.requireUsableOffline(directory, true);

        assertThatThrownBy(() -> ClusterReader.requireUsableOffline(directory, false))
                .isInstanceOf(StoreFault.class);
    }

    @ParameterizedTest
    @CsvSource({"1, true, false", "2, true, true", "1, false, true"})
    void onlyTheLogOfASoleVoterIsReadOffline(int voters, boolean member, boolean refused) {
        List<Node> nodes = IntStream.rangeClosed(1, voters)
                .mapToObj(id -> new Node(id, new UUID(id, id), ""))
                .toList();
        try (FileRaftStore store = FileRaftStore.open(directory)) {
            store.load();
            store.saveHardState(new HardState(
                    1, null, new HardState.Seat(nodes.getFirst(), Membership.founders(nodes), 0, member)));
        }

        assertThat(catchThrowable(() -> ClusterReader.read(directory)) instanceof StoreFault)
                .isEqualTo(refused);
    }
}
