package io.kagami.it.history;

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
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/**
 * Finds what no history may contain. Pure: the history is all that it knows, and the history must be whole, with a {@link Log} of both
 * isolations for every partition. A send or commit without an answer may have happened or not; both are right.
 */
public final class Judge {
    private record Txn(String producer, long number) {}

    private final List<Anomaly> found = new ArrayList<>();
    private final Map<String, Send> sends = new LinkedHashMap<>();
    private final Map<Txn, End> ends = new HashMap<>();
    private final List<Poll> polls = new ArrayList<>();
    private final List<Commit> commits = new ArrayList<>();
    private final List<Committed> asked = new ArrayList<>();
    /** By partition and offset: everything, and what read_committed shows. */
    private final Map<Integer, NavigableMap<Long, String>> all = new TreeMap<>();

    private final Map<Integer, NavigableMap<Long, String>> visible = new TreeMap<>();
    private final Map<Integer, Long> logEnds = new HashMap<>();

    private Judge() {}

    /** All that is wrong, or nothing. */
    public static List<Anomaly> judge(List<Op> history) {
        Judge judge = new Judge();
        history.forEach(judge::take);
        judge.writes();
        judge.transactions();
        judge.order();
        judge.reads();
        judge.offsets();
        return judge.found;
    }

    private void take(Op op) {
        if (op instanceof Send send) {
            sends.put(send.value(), send);
        } else if (op instanceof End end) {
            ends.put(new Txn(end.producer(), end.txn()), end);
        } else if (op instanceof Poll poll) {
            polls.add(poll);
        } else if (op instanceof Commit commit) {
            commits.add(commit);
        } else if (op instanceof Committed one) {
            asked.add(one);
        } else if (op instanceof Log log) {
            NavigableMap<Long, String> records = new TreeMap<>();
            for (Seen seen : log.records()) {
                String other = records.put(seen.offset(), seen.value());
                if (other != null) {
                    found(Kind.INCONSISTENT_OFFSETS, "%s has %s and %s".formatted(seen, other, seen.value()));
                }
            }
            (log.committedOnly() ? visible : all).put(log.partition(), records);
            logEnds.merge(log.partition(), log.end(), Math::max);
        } else {
            throw new AssertionError(op);
        }
    }

    private void found(Kind kind, String what) {
        found.add(new Anomaly(kind, what));
    }

    private void writes() {
        Map<String, Integer> times = new HashMap<>();
        all.forEach((partition, log) -> log.forEach((offset, value) -> {
            Send send = sends.get(value);
            if (send == null || send.partition() != partition || send.result() == Result.FAILED) {
                found(Kind.GHOST, "%s at %d of partition %d, sent: %s".formatted(value, offset, partition, send));
            } else if (times.merge(value, 1, Integer::sum) == 2 && send.kind() != Op.Kind.PLAIN) {
                found(Kind.DUPLICATE, "%s, again at %d".formatted(send, offset));
            }
        }));
        for (Send send : sends.values()) {
            if (send.result() != Result.OK) {
                continue;
            }
            if (!times.containsKey(send.value())) {
                found(Kind.LOST_WRITE, "%s".formatted(send));
            } else if (send.offset() >= 0
                    && !send.value().equals(all.get(send.partition()).get(send.offset()))) {
                found(
                        Kind.INCONSISTENT_OFFSETS,
                        "%s was answered, there is %s"
                                .formatted(send, all.get(send.partition()).get(send.offset())));
            }
        }
        visible.forEach((partition, log) -> log.forEach((offset, value) -> {
            if (!value.equals(all.getOrDefault(partition, new TreeMap<>()).get(offset))) {
                found(
                        Kind.INCONSISTENT_OFFSETS,
                        "%s at %d of %d is there for read_committed only".formatted(value, offset, partition));
            }
        }));
    }

    private void transactions() {
        Set<String> shown = new HashSet<>();
        visible.values().forEach(log -> shown.addAll(log.values()));
        Map<Txn, List<Send>> parts = new LinkedHashMap<>();
        for (Send send : sends.values()) {
            if (send.kind() == Op.Kind.TRANSACTIONAL) {
                parts.computeIfAbsent(new Txn(send.producer(), send.txn()), txn -> new ArrayList<>())
                        .add(send);
            }
        }
        parts.forEach((txn, sent) -> {
            End end = ends.get(txn);
            List<Send> there =
                    sent.stream().filter(s -> shown.contains(s.value())).toList();
            boolean committed = end != null && end.commit() && end.result() != Result.FAILED;
            if (!committed && !there.isEmpty()) {
                found(Kind.ABORTED_READ, "%s in the end, %s".formatted(there, end));
            } else if (committed && there.size() < sent.size() && (end.result() == Result.OK || !there.isEmpty())) {
                found(Kind.TORN_TRANSACTION, "%s shows %d of %d".formatted(end, there.size(), sent.size()));
            }
        });
        Set<String> written = new HashSet<>();
        all.values().forEach(log -> written.addAll(log.values()));
        for (Send send : sends.values()) {
            boolean there = written.contains(send.value());
            if (send.kind() != Op.Kind.TRANSACTIONAL && there && !shown.contains(send.value())) {
                found(Kind.UNSEEN, "read_committed does not show %s".formatted(send));
            }
        }
    }

    /** By the first time that a record is there: what is sent again, by a producer that may, comes later once more. */
    private void order() {
        all.forEach((partition, log) -> {
            Map<String, Send> last = new HashMap<>();
            Set<String> before = new HashSet<>();
            log.forEach((offset, value) -> {
                Send send = sends.get(value);
                if (send == null || !before.add(value)) {
                    return;
                }
                Send previous = last.get(send.producer());
                boolean late = previous != null && previous.number() > send.number();
                if (late && send.kind() == Op.Kind.PLAIN && send.result() == Result.UNKNOWN) {
                    return; // without a sequence, a request that timed out can be overtaken on the next connection
                }
                last.put(send.producer(), send);
                if (late) {
                    found(Kind.ORDER, "%s is behind %s, at %d of %d".formatted(send, previous, offset, partition));
                }
            });
        });
    }

    private void reads() {
        Map<String, Poll> last = new LinkedHashMap<>();
        for (Poll poll : polls) {
            NavigableMap<Long, String> log =
                    (poll.committedOnly() ? visible : all).getOrDefault(poll.partition(), new TreeMap<>());
            Map<Long, String> got = new TreeMap<>();
            long previous = poll.position() - 1;
            for (Seen seen : poll.records()) {
                if (seen.offset() <= previous || seen.offset() >= poll.next()) {
                    found(Kind.JUMP, "%s within %s".formatted(seen, poll));
                }
                previous = seen.offset();
                got.put(seen.offset(), seen.value());
                seen(poll, seen);
            }
            if (poll.next() > poll.position()) {
                log.subMap(poll.position(), poll.next()).forEach((offset, value) -> {
                    if (!got.containsKey(offset)) {
                        found(Kind.POLL_SKIP, "%s at %d is not in %s".formatted(value, offset, poll));
                    }
                });
            }
            Poll before = last.put(poll.reader() + "/" + poll.partition(), poll);
            if (poll.next() < poll.position() || (before != null && before.next() != poll.position())) {
                found(Kind.JUMP, "%s after %s".formatted(poll, before));
            }
        }
        last.values().stream().filter(poll -> poll.group() == null).forEach(poll -> {
            if (poll.next() < logEnds.get(poll.partition())) {
                found(
                        Kind.UNSEEN,
                        "%s was the last one, the log ends at %d".formatted(poll, logEnds.get(poll.partition())));
            }
        });
    }

    private void seen(Poll poll, Seen seen) {
        String there = all.getOrDefault(poll.partition(), new TreeMap<>()).get(seen.offset());
        if (!seen.value().equals(there)) {
            found(Kind.INCONSISTENT_OFFSETS, "%s in %s, later there was %s".formatted(seen, poll, there));
            return;
        }
        Send send = sends.get(seen.value());
        if (!poll.committedOnly() || send == null || send.kind() != Op.Kind.TRANSACTIONAL) {
            return;
        }
        End end = ends.get(new Txn(send.producer(), send.txn()));
        if (end == null || !end.commit() || end.result() == Result.FAILED) {
            found(Kind.ABORTED_READ, "%s in %s".formatted(send, poll));
        } else if (poll.to() < end.from()) {
            found(Kind.PRECOMMITTED_READ, "%s in %s".formatted(end, poll));
        } else if (!seen.value().equals(visible.get(poll.partition()).get(seen.offset()))) {
            found(Kind.ABORTED_READ, "%s in %s, later it was hidden".formatted(send, poll));
        }
    }

    private void offsets() {
        for (Committed one : asked) {
            List<Commit> own = commits.stream()
                    .filter(commit -> commit.group().equals(one.group()) && commit.partition() == one.partition())
                    .filter(commit -> commit.result() != Result.FAILED && commit.from() < one.to())
                    .toList();
            boolean explained = one.offset() == -1
                    ? own.stream().noneMatch(commit -> before(commit, one.from()))
                    : own.stream()
                            .filter(commit -> commit.offset() == one.offset())
                            .anyMatch(commit -> own.stream()
                                    .noneMatch(other -> before(commit, other.from()) && before(other, one.from())));
            if (!explained) {
                found(Kind.LOST_COMMIT, "%s after %s".formatted(one, own.isEmpty() ? "none" : own.get(own.size() - 1)));
            }
        }
        Map<String, Map<Long, Long>> delivered = new HashMap<>();
        Set<String> open = new HashSet<>();
        for (Poll poll : polls) {
            String where = poll.group() + "/" + poll.partition();
            Map<Long, Long> first = delivered.computeIfAbsent(where, key -> new HashMap<>());
            poll.records().forEach(seen -> first.merge(seen.offset(), poll.from(), Math::min));
            if (!poll.committedOnly()) {
                open.add(where);
            }
        }
        for (Commit commit : commits) {
            String where = commit.group() + "/" + commit.partition();
            Map<Long, Long> first = delivered.getOrDefault(where, Map.of());
            (open.contains(where) ? all : visible)
                    .getOrDefault(commit.partition(), new TreeMap<>()).headMap(commit.offset()).keySet().stream()
                            .filter(offset -> first.getOrDefault(offset, Long.MAX_VALUE) > commit.from())
                            .findFirst()
                            .ifPresent(offset -> found(
                                    Kind.TORN_OFFSET, "%s, but %d was not delivered before".formatted(commit, offset)));
        }
    }

    /** Without an answer nobody knows when it was written, if ever. */
    private static boolean before(Commit commit, long time) {
        return commit.result() == Result.OK && commit.to() < time;
    }
}
