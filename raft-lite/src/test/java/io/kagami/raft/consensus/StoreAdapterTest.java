package io.kagami.raft.consensus;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.raft.CrashDisk;
import io.kagami.raft.Node;
import io.kagami.raft.core.Entry;
import io.kagami.raft.core.HardState;
import io.kagami.raft.core.Membership;
import io.kagami.raft.store.FileRaftStore;
import io.kagami.raft.store.RaftStore;
import io.microraft.model.log.LogEntry;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StoreAdapterTest {
    private static List<LogEntry> entries(long term, long... indexes) {
        return LongStream.of(indexes)
                .mapToObj(index -> Models.logEntry(new Entry(index, term, Entry.Kind.NO_OP, new byte[0])))
                .toList();
    }

    @ParameterizedTest
    @CsvSource({"2, 1 3", "3, 1 1 3", "4, 1 1 2 3"})
    void aTruncationTakesFlushedAndUnflushedEntriesFromItsIndexOn(long index, String terms) {
        CrashDisk disk = new CrashDisk(new Random(1), false);
        Node self = new Node(1, new UUID(1, 1), "");
        HardState state = new HardState(3, null, new HardState.Seat(self, Membership.founders(List.of(self)), 0, true));
        RaftStore store = new FileRaftStore(disk);
        store.load();
        store.saveHardState(state);
        StoreAdapter adapter = new StoreAdapter(store, state, new FailureLatch(), () -> 0);
        adapter.persistLogEntries(entries(1, 1, 2));
        adapter.flush();
        adapter.persistLogEntries(entries(2, 3, 4));

        adapter.truncateLogEntriesFrom(index);
        adapter.persistLogEntries(entries(3, index, index + 1));
        adapter.truncateLogEntriesFrom(index + 1);
        adapter.flush();
        disk.restart();

        assertThat(new FileRaftStore(disk).load().entries())
                .map(entry -> Long.toString(entry.term()))
                .containsExactly(terms.split(" "));
    }
}
