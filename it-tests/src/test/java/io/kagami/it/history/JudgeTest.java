package io.kagami.it.history;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.history.Anomaly.Kind;
import io.kagami.it.history.Op.Commit;
import io.kagami.it.history.Op.Committed;
import io.kagami.it.history.Op.End;
import io.kagami.it.history.Op.Log;
import io.kagami.it.history.Op.Poll;
import io.kagami.it.history.Op.Result;
import io.kagami.it.history.Op.Seen;
import io.kagami.it.history.Op.Send;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** One good history, and every anomaly planted into it. */
class JudgeTest {
    /** Of one partition: offsets 0 to 9, 6 and 9 are markers, {@code x1} and {@code x2} were aborted. */
    private static final List<Seen> ALL = seen(0, "a1", 1, "i1", 2, "a2", 3, "t1", 4, "i2", 5, "t2", 7, "x1", 8, "x2");

    private static final List<Seen> VISIBLE = seen(0, "a1", 1, "i1", 2, "a2", 3, "t1", 4, "i2", 5, "t2");

    private static List<Seen> seen(Object... offsetsAndValues) {
        List<Seen> list = new ArrayList<>();
        for (int i = 0; i < offsetsAndValues.length; i += 2) {
            list.add(new Seen((Integer) offsetsAndValues[i], (String) offsetsAndValues[i + 1]));
        }
        return list;
    }

    private static Send send(Op.Kind kind, String value, long txn, long offset, long at) {
        return new Send(
                value.substring(0, 1), kind, value.charAt(1) - '0', txn, 0, value, Result.OK, offset, at, at + 1);
    }

    private static Poll poll(
            String reader, boolean committedOnly, long position, long next, long from, List<Seen> log) {
        List<Seen> got = log.stream()
                .filter(each -> each.offset() >= position && each.offset() < next)
                .toList();
        String group = reader.startsWith("g") ? "g" : null;
        return new Poll(reader, group, committedOnly, 0, position, next, got, from, from + 1);
    }

    private static List<Op> good() {
        return new ArrayList<>(List.of(
                send(Op.Kind.PLAIN, "a1", -1, 0, 10),
                send(Op.Kind.IDEMPOTENT, "i1", -1, 1, 11),
                send(Op.Kind.PLAIN, "a2", -1, 2, 12),
                send(Op.Kind.TRANSACTIONAL, "t1", 1, 3, 13),
                send(Op.Kind.IDEMPOTENT, "i2", -1, 4, 14),
                send(Op.Kind.TRANSACTIONAL, "t2", 1, 5, 15),
                new End("t", 1, true, Result.OK, 20, 22),
                send(Op.Kind.TRANSACTIONAL, "x1", 7, 7, 24),
                send(Op.Kind.TRANSACTIONAL, "x2", 7, 8, 25),
                new End("x", 7, false, Result.OK, 26, 27),
                poll("u", false, 0, 3, 13, ALL),
                poll("u", false, 3, 10, 30, ALL),
                poll("c", true, 0, 3, 16, VISIBLE),
                poll("c", true, 3, 10, 30, VISIBLE),
                new Committed("g", 0, -1, 31, 32),
                poll("g1", true, 0, 4, 33, VISIBLE),
                new Commit("g", 0, 4, Result.OK, 35, 36),
                poll("g1", true, 4, 5, 37, VISIBLE),
                new Commit("g", 0, 5, Result.OK, 38, 39),
                new Committed("g", 0, 5, 40, 41),
                poll("g2", true, 5, 10, 42, VISIBLE),
                new Log(0, false, ALL, 10),
                new Log(0, true, VISIBLE, 10)));
    }

    private static <T extends Op> int indexOf(List<Op> history, Class<T> type, int nth) {
        int left = nth;
        for (int i = 0; i < history.size(); i++) {
            if (type.isInstance(history.get(i)) && left-- == 0) {
                return i;
            }
        }
        throw new AssertionError("no " + type);
    }

    private static Consumer<List<Op>> logs(List<Seen> all, List<Seen> visible) {
        return history -> {
            history.removeIf(Log.class::isInstance);
            history.removeIf(Poll.class::isInstance);
            history.removeIf(Commit.class::isInstance);
            history.removeIf(Committed.class::isInstance);
            history.add(new Log(0, false, all, 10));
            history.add(new Log(0, true, visible, 10));
        };
    }

    private static Consumer<List<Op>> instead(Class<? extends Op> type, int nth, Op other) {
        return history -> history.set(indexOf(history, type, nth), other);
    }

    private static List<Seen> without(List<Seen> log, String... values) {
        return log.stream()
                .filter(each -> !Set.of(values).contains(each.value()))
                .toList();
    }

    private static List<Seen> with(List<Seen> log, long offset, String value) {
        return Stream.concat(log.stream().filter(each -> each.offset() != offset), Stream.of(new Seen(offset, value)))
                .sorted((a, b) -> Long.compare(a.offset(), b.offset()))
                .toList();
    }

    private static Poll got(
            String reader, boolean committedOnly, long position, long next, long from, Seen... records) {
        return new Poll(
                reader,
                reader.startsWith("g") ? "g" : null,
                committedOnly,
                0,
                position,
                next,
                List.of(records),
                from,
                from + 1);
    }

    static Stream<Arguments> planted() {
        Seen first = new Seen(0, "a1");
        return Stream.of(
                Arguments.of(
                        Kind.LOST_WRITE, "acknowledged and gone", logs(without(ALL, "a2"), without(VISIBLE, "a2"))),
                Arguments.of(Kind.GHOST, "nobody sent it", logs(with(ALL, 9, "z"), with(VISIBLE, 9, "z"))),
                Arguments.of(
                        Kind.GHOST,
                        "its send had failed",
                        instead(
                                Send.class,
                                0,
                                new Send("a", Op.Kind.PLAIN, 1, -1, 0, "a1", Result.FAILED, -1, 10, 11))),
                Arguments.of(
                        Kind.DUPLICATE, "of an idempotent producer", logs(with(ALL, 9, "i2"), with(VISIBLE, 9, "i2"))),
                Arguments.of(
                        Kind.INCONSISTENT_OFFSETS,
                        "not where it was said to be",
                        instead(Send.class, 0, send(Op.Kind.PLAIN, "a1", -1, 2, 10))),
                Arguments.of(
                        Kind.INCONSISTENT_OFFSETS,
                        "what was read is something else later",
                        instead(Poll.class, 0, got("u", false, 0, 3, 13, first, new Seen(1, "a2"), new Seen(2, "a2")))),
                Arguments.of(
                        Kind.INCONSISTENT_OFFSETS,
                        "two at one offset",
                        instead(
                                Log.class,
                                0,
                                new Log(
                                        0,
                                        false,
                                        Stream.concat(ALL.stream(), Stream.of(new Seen(0, "i1")))
                                                .toList(),
                                        10))),
                Arguments.of(Kind.ABORTED_READ, "in the end", logs(ALL, with(VISIBLE, 7, "x1"))),
                Arguments.of(
                        Kind.ABORTED_READ,
                        "in a poll",
                        instead(
                                Poll.class,
                                3,
                                got(
                                        "c",
                                        true,
                                        3,
                                        10,
                                        30,
                                        new Seen(3, "t1"),
                                        new Seen(4, "i2"),
                                        new Seen(5, "t2"),
                                        new Seen(7, "x1")))),
                Arguments.of(
                        Kind.PRECOMMITTED_READ,
                        "before the commit was asked for",
                        instead(End.class, 0, new End("t", 1, true, Result.OK, 32, 33))),
                Arguments.of(Kind.TORN_TRANSACTION, "half of it", logs(ALL, without(VISIBLE, "t2"))),
                Arguments.of(Kind.TORN_TRANSACTION, "nothing of it", logs(ALL, without(VISIBLE, "t1", "t2"))),
                Arguments.of(
                        Kind.ORDER,
                        "of an idempotent producer",
                        logs(with(with(ALL, 1, "i2"), 4, "i1"), with(with(VISIBLE, 1, "i2"), 4, "i1"))),
                Arguments.of(
                        Kind.POLL_SKIP,
                        "within a poll",
                        instead(Poll.class, 0, got("u", false, 0, 3, 13, first, new Seen(2, "a2")))),
                Arguments.of(
                        Kind.JUMP,
                        "forwards between two polls",
                        instead(Poll.class, 1, poll("u", false, 4, 10, 30, ALL))),
                Arguments.of(
                        Kind.JUMP,
                        "backwards between two polls",
                        instead(Poll.class, 1, poll("u", false, 2, 10, 30, ALL))),
                Arguments.of(
                        Kind.JUMP,
                        "backwards within a poll",
                        instead(Poll.class, 0, got("u", false, 0, 3, 13, new Seen(1, "i1"), first, new Seen(2, "a2")))),
                Arguments.of(
                        Kind.UNSEEN, "a reader that hangs", instead(Poll.class, 3, poll("c", true, 3, 7, 30, VISIBLE))),
                Arguments.of(Kind.UNSEEN, "hidden from read_committed", logs(ALL, without(VISIBLE, "a2"))),
                Arguments.of(
                        Kind.LOST_COMMIT,
                        "an older one came back",
                        instead(Committed.class, 1, new Committed("g", 0, 4, 40, 41))),
                Arguments.of(
                        Kind.LOST_COMMIT, "forgotten", instead(Committed.class, 1, new Committed("g", 0, -1, 40, 41))),
                Arguments.of(
                        Kind.LOST_COMMIT,
                        "from nowhere",
                        instead(Committed.class, 0, new Committed("g", 0, 3, 31, 32))),
                Arguments.of(
                        Kind.TORN_OFFSET,
                        "beyond what was read",
                        instead(Commit.class, 0, new Commit("g", 0, 5, Result.OK, 35, 36))));
    }

    @ParameterizedTest(name = "{0}: {1}")
    @MethodSource("planted")
    void eachAnomalyIsFound(Kind kind, String how, Consumer<List<Op>> plant) {
        List<Op> history = good();
        plant.accept(history);
        assertThat(Judge.judge(history)).as(how).extracting(Anomaly::kind).contains(kind);
    }

    @Test
    void noKindOfAnomalyIsLeftOut() {
        assertThat(planted().map(each -> (Kind) each.get()[0])).containsAll(EnumSet.allOf(Kind.class));
    }

    @Test
    void aGoodHistoryIsGood() {
        assertThat(Judge.judge(good())).isEmpty();
    }

    @Test
    void whatHadNoAnswerMayHaveHappenedOrNot() {
        List<Op> history = good();
        instead(Send.class, 0, new Send("a", Op.Kind.PLAIN, 1, -1, 0, "a1", Result.UNKNOWN, -1, 10, 11))
                .accept(history);
        instead(End.class, 0, new End("t", 1, true, Result.UNKNOWN, 20, 22)).accept(history);
        instead(Commit.class, 1, new Commit("g", 0, 5, Result.UNKNOWN, 38, 39)).accept(history);
        assertThat(Judge.judge(history)).as("all of it happened").isEmpty();
        instead(Committed.class, 1, new Committed("g", 0, 4, 40, 41)).accept(history);
        assertThat(Judge.judge(history)).as("the commit did not").isEmpty();
        logs(without(ALL, "a1"), without(VISIBLE, "a1", "t1", "t2")).accept(history);
        assertThat(Judge.judge(history)).as("nothing of it did").isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "PLAIN, UNKNOWN, OK, false",
        "PLAIN, OK, OK, true",
        "PLAIN, OK, UNKNOWN, true",
        "IDEMPOTENT, UNKNOWN, OK, true"
    })
    void onlyAnUnacknowledgedWriteWithoutASequenceMayBeOvertaken(
            Op.Kind kind, Result first, Result second, boolean anomaly) {
        List<Seen> log = seen(0, "a2", 1, "a1");
        List<Op> history = List.of(
                new Send("a", kind, 1, -1, 0, "a1", first, first == Result.OK ? 1 : -1, 10, 11),
                new Send("a", kind, 2, -1, 0, "a2", second, second == Result.OK ? 0 : -1, 12, 13),
                new Log(0, false, log, 2),
                new Log(0, true, log, 2));

        assertThat(Judge.judge(history)).extracting(Anomaly::kind).isEqualTo(anomaly ? List.of(Kind.ORDER) : List.of());
    }

    @Test
    void aPlainProducerMaySendTwice() {
        List<Op> history = good();
        logs(with(ALL, 9, "a1"), with(VISIBLE, 9, "a1")).accept(history);
        assertThat(Judge.judge(history)).isEmpty();
    }
}
