package io.kagami.mirror.inspect.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.AbortedTxn;
import io.kagami.mirror.inspect.core.Suspect.Kind;
import io.kagami.mirror.inspect.core.VisibilityCheck.Outcomes;
import io.kagami.mirror.inspect.core.VisibilityCheck.Replica;
import io.kagami.protocol.MirrorMessages.MissingRecord;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A log is one word for each offset: a key, followed by "-" for a tombstone and "t" within the only producer's transaction; COMMIT or ABORT;
 * or "_" where compaction has removed the batch.
 */
class VisibilityCheckTest {
    private static final long PRODUCER = 5;

    private static ByteBuffer log(String words, long from) {
        ByteBuffer log = ByteBuffer.allocate(4096);
        String[] batches = words.split(" ");
        for (int offset = (int) from; offset < batches.length; offset++) {
            String word = batches[offset];
            if (word.length() > 3) {
                log.put(BatchBuilder.endTxnMarker(offset, 1, 0, PRODUCER, (short) 0, word.equals("COMMIT"), 0));
            } else if (!word.equals("_")) {
                BatchBuilder batch = new BatchBuilder(Codec.NONE).baseOffset(offset);
                if (word.endsWith("t")) {
                    batch.producer(PRODUCER, (short) 0, offset).transactional();
                }
                log.put(batch.append(1, new byte[] {(byte) word.charAt(0)}, word.contains("-") ? null : new byte[1])
                        .build());
            }
        }
        return log.flip();
    }

    /** What a log concludes from the batches that it has. */
    private static Outcomes outcomes(String words) {
        List<AbortedTxn> aborted = new ArrayList<>();
        String[] batches = words.split(" ");
        long first = -1;
        for (int offset = 0; offset < batches.length; offset++) {
            if (batches[offset].equals("ABORT") && first >= 0) {
                aborted.add(new AbortedTxn(PRODUCER, first, offset));
            }
            if (batches[offset].length() > 3) {
                first = -1;
            } else if (batches[offset].endsWith("t") && first < 0) {
                first = offset;
            }
        }
        return new Outcomes(first < 0 ? batches.length : first, aborted);
    }

    /** Compares in two chunks, between which the replica may be compacted. */
    private static List<String> differences(String source, String replica, String replicaLater, long split) {
        List<VisibilityCheck.Candidate> candidates = new ArrayList<>();
        VisibilityCheck first = check(List.of(), source, replica, 0, split);
        List<Suspect> carried = first.followed().stream()
                .map(Suspect::encode)
                .map(Suspect::decode)
                .toList();
        VisibilityCheck second = check(carried, source, replicaLater, split, source.split(" ").length);
        second.endOfSource();
        candidates.addAll(first.candidates());
        candidates.addAll(second.candidates());
        return candidates.stream()
                .map(VisibilityCheck.Candidate::suspect)
                .filter(suspect -> VisibilityCheck.stillHas(suspect, log(replicaLater, suspect.offset())))
                .map(suspect -> suspect.kind() + "@" + suspect.offset())
                .toList();
    }

    private static VisibilityCheck check(List<Suspect> before, String source, String replica, long from, long to) {
        Replica read = new Replica(3, log(replica, from), replica.split(" ").length, outcomes(replica));
        return new VisibilityCheck(before, log(source, from), read, from, to);
    }

    @ParameterizedTest
    @CsvSource({
        // a deleted key has returned
        "_ _ b, a _ b, RECORD@0",
        "_ _ _ b, a a _ b, RECORD@1",
        // an aborted record is visible, before and after the source has removed it
        "at ABORT bt COMMIT, at _ bt COMMIT, COMMITTED@0",
        "_ _ bt COMMIT, at _ bt COMMIT, RECORD@0",
        // a committed record or tombstone is hidden
        "at COMMIT bt ABORT, at _ bt ABORT, ABORTED@0",
        "_ _ _ bt ABORT, a a-t _ bt ABORT, RECORD@0",
        // the last stable offset is stuck
        "at COMMIT b, at _ b, OPEN@0",
        "_ _ b, at _ b, ORPHANED@0",
        // an aborted record replaces nothing
        "_ _ _ _ b, a _ at ABORT b, RECORD@0"
    })
    void aMissedTombstoneOrMarkerIsFound(String source, String replica, String expected) {
        for (long split = 0; split <= source.split(" ").length; split++) {
            assertThat(differences(source, replica, replica, split))
                    .as("split at %d", split)
                    .containsExactly(expected);
        }
    }

    /** The stages of one log's compaction, at any of which the source and the replica can be. */
    private static final List<String> STAGES = List.of(
            "a b ct ABORT a- bt COMMIT b dt COMMIT et",
            "_ b _ ABORT a- bt COMMIT b dt COMMIT et",
            "_ _ _ _ _ bt COMMIT b dt COMMIT et",
            "_ _ _ _ _ _ COMMIT b dt COMMIT et",
            "_ _ _ _ _ _ _ b dt COMMIT et");

    @Test
    void cleanersThatRunAtDifferentTimesCauseNoDifference() {
        for (String source : STAGES) {
            for (int early = 0; early < STAGES.size(); early++) {
                for (String later : STAGES.subList(early, STAGES.size())) {
                    for (long split = 0; split <= 11; split++) {
                        assertThat(differences(source, STAGES.get(early), later, split))
                                .as("%s against %s, and %s from %d", source, STAGES.get(early), later, split)
                                .isEmpty();
                    }
                }
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"_ b a, a b", "_ b a-, a b", "_ b ABORT, at b", "at b COMMIT, at b"})
    void whatIsNotMirroredYetExplainsWhatTheSourceHasRemoved(String source, String replica) {
        for (long split = 0; split <= 3; split++) {
            assertThat(differences(source, replica, replica, split)).isEmpty();
        }
    }

    @Test
    void aReplicaThatCannotTellItsOutcomesIsNotAccusedOfThem() {
        Replica old = new Replica(3, log("at ABORT b", 0), 3, Outcomes.UNKNOWN);
        VisibilityCheck check = new VisibilityCheck(List.of(), log("_ _ b", 0), old, 0, 3);
        check.endOfSource();
        assertThat(check.candidates()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"at COMMIT b, 1", "at ABORT b, 0", "at b, 0", "at COMMIT a, 0"})
    void aCommittedRecordThatAReplicaHasRemovedIsMissing(String source, int missing) {
        List<MissingRecord> found = MissingRecords.after(
                List.of(), log(source, 0), 0, 3, new TreeMap<>(Map.of(3, new TreeMap<>(Map.of(0L, 0L)))));
        assertThat(found).hasSize(missing).noneMatch(MissingRecord::isSuspect);
    }

    @Test
    void aSuspectOfBrokerZeroIsToldFromAMissingRecord() {
        Suspect suspect = new Suspect(0, Kind.ORPHANED, Long.MAX_VALUE, Suspect.hashOf(-1));
        assertThat(suspect.encode().isSuspect()).isTrue();
        assertThat(Suspect.decode(suspect.encode())).isEqualTo(suspect);
    }
}
