package io.kagami.broker.storage.hang;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.raft.Node;
import io.kagami.raft.Quorum;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Nodes 1 and 2 are voters, of which 1 leads. Nodes 3 and 4 are observers. */
class HangReportsTest {
    private static final DiskHang HANG = new DiskHang(4, "/data", "fsync", "/data/t-0", 12_000);

    private final Map<Integer, HangReports> nodes = new TreeMap<>();
    private long nowMs;

    HangReportsTest() {
        for (int id : List.of(1, 2, 3, 4)) {
            Quorum quorum = new Quorum(1, "1", 1, id == 1, id < 3, 0, peers(1, 2), id == 1 ? peers(3, 4) : peers(), "");
            nodes.put(
                    id,
                    new HangReports(
                            id,
                            () -> quorum,
                            (address, message) ->
                                    nodes.get(Integer.valueOf(address)).receive(message),
                            () -> nowMs));
        }
    }

    private static List<Quorum.Peer> peers(int... ids) {
        return Arrays.stream(ids)
                .mapToObj(id -> new Quorum.Peer(new Node(id, new UUID(1, id), Integer.toString(id)), 0, 0))
                .toList();
    }

    private void run(long ms, List<DiskHang> ofNode4) {
        for (long endMs = nowMs + ms; nowMs < endMs; nowMs += 1_000) {
            nodes.forEach((id, node) -> node.send(id == 4 ? ofNode4 : List.of()));
        }
    }

    @Test
    void aReportReachesEveryOtherNodeAndExpiresEverywhere() {
        run(3 * HangReports.EXPIRY_MS, List.of(HANG));
        assertThat(nodes.values())
                .map(HangReports::ofOthers)
                .containsExactly(List.of(HANG), List.of(HANG), List.of(HANG), List.of());

        run(2 * HangReports.EXPIRY_MS, List.of());
        assertThat(nodes.values()).flatMap(HangReports::ofOthers).isEmpty();
    }

    @Test
    void aTruncatedReportIsIgnored() {
        nodes.get(1).receive(new byte[] {0, 0, 0, 1, 0, 0, 0, 4, 0});
        assertThat(nodes.get(1).ofOthers()).isEmpty();
    }

    @Test
    void theTextIsBounded() {
        assertThat(DiskHang.lines(Collections.nCopies(100, HANG))).hasSize(6);
    }
}
