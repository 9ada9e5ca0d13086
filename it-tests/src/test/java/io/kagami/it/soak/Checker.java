package io.kagami.it.soak;

import io.kagami.it.soak.Findings.Kind;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;

/** Judges what Kafka's clients have sent, had acknowledged and received. It uses no code of Kagami. Thread-safe. */
final class Checker {
    static final long NONE = -1;

    /**
     * @param number unique in the run, and ascending in each partition
     * @param transaction unique in the run, or {@link #NONE}
     * @param input the number of the record whose exactly-once result this is, or {@link #NONE}
     */
    record Write(TopicPartition partition, long number, int checksum, long transaction, long input) {}

    /** A record that a {@code read_committed} client has received. */
    record Seen(TopicPartition partition, long offset, long number, int checksum) {}

    /**
     * The loss that a failover has reported for one partition.
     *
     * @param abortedFrom the first offset of the transactions that it has aborted, or else {@code mirroredTo}
     */
    record Receipt(long mirroredTo, long abortedFrom, long lossBeginsMs) {}

    /** The time is when a client first knew of the commit. */
    private record Commit(long offset, long timeMs) {}

    private record Reader(String group, TopicPartition partition) {}

    private final Findings findings;
    private final LongSupplier clock;
    private final Map<Long, Write> sent = new HashMap<>();
    private final Map<Long, Commit> committed = new TreeMap<>();
    private final Set<Long> aborted = new HashSet<>();
    private final Map<String, Set<Long>> received = new HashMap<>();
    private final Map<String, Set<Long>> confirmed = new HashMap<>();
    private final Map<Reader, Long> positions = new HashMap<>();

    Checker(Findings findings, LongSupplier clock) {
        this.findings = findings;
        this.clock = clock;
    }

    /** Returns the checker for a drill. From now on, each one rejects the other's records. */
    synchronized Checker fork() {
        Checker copy = new Checker(findings, clock);
        copy.sent.putAll(sent);
        copy.committed.putAll(committed);
        copy.aborted.addAll(aborted);
        received.forEach((group, numbers) -> copy.received.put(group, new HashSet<>(numbers)));
        return copy;
    }

    synchronized void sent(Write write) {
        sent.put(write.number(), write);
    }

    /** A transaction's writes are acknowledged by its commit. */
    synchronized void acknowledged(Write write, long offset) {
        Commit known = committed.putIfAbsent(write.number(), new Commit(offset, clock.getAsLong()));
        if (known != null && known.offset() != offset) {
            findings.add(Kind.REPEATED, write + " has the offsets " + known.offset() + " and " + offset);
        }
    }

    synchronized void aborted(Write write) {
        aborted.add(write.number());
        if (committed.remove(write.number()) != null) {
            findings.add(Kind.ABORTED, write + " was visible before its abort");
        }
    }

    /** The group may continue at an earlier offset, as after a rebalance. */
    synchronized void rewound(String group) {
        positions.keySet().removeIf(reader -> reader.group().equals(group));
    }

    synchronized void receivedInOrder(String group, Seen record) {
        Long previous = positions.put(new Reader(group, record.partition()), record.offset());
        if (previous != null && previous >= record.offset()) {
            findings.add(Kind.REORDERED, group + " received " + record + " after offset " + previous);
        }
        received(group, record);
    }

    synchronized void received(String group, Seen record) {
        observe(record);
        numbers(received, group).add(record.number());
        if (numbers(confirmed, group).contains(record.number())) {
            findings.add(Kind.REPEATED, group + " received " + record + " after committing it");
        }
    }

    /** The broker has confirmed the group's commit or acknowledgement. */
    synchronized void confirmed(String group, Seen record) {
        numbers(confirmed, group).add(record.number());
    }

    synchronized void allowRepeats(String group) {
        confirmed.remove(group);
    }

    synchronized void deleted(String topic) {
        sent.values().removeIf(write -> write.partition().topic().equals(topic));
        committed.keySet().retainAll(sent.keySet());
    }

    /** Returns the topic's records from before that time that the group has not received. */
    synchronized List<Write> unreceived(String group, String topic, long beforeMs) {
        return missing(numbers(received, group), beforeMs)
                .filter(write -> write.partition().topic().equals(topic))
                .toList();
    }

    /** Returns the topic's records from before that time that have no exactly-once result. */
    synchronized List<Write> unprocessed(String topic, long beforeMs) {
        Set<Long> inputs = committedWrites().map(Write::input).collect(Collectors.toSet());
        return missing(inputs, beforeMs)
                .filter(write -> write.partition().topic().equals(topic))
                .toList();
    }

    /** Judges the whole content of a cluster, which must include all that was committed before that time. */
    synchronized void audit(List<Seen> content, long beforeMs) {
        missing(observeLogs(content), beforeMs)
                .forEach(write -> findings.add(Kind.LOST, write + " is missing: " + committed.get(write.number())));
        checkResults();
    }

    /** Judges the content after a consistent failover, before any new write. Returns the lost records, which must not reappear. */
    synchronized List<Write> failedOver(List<Seen> content, Map<TopicPartition, Receipt> receipts) {
        Set<Long> kept = observeLogs(content);
        List<Write> lost = missing(kept, Long.MAX_VALUE).toList();
        for (Write write : lost) {
            Commit commit = committed.remove(write.number());
            Receipt receipt = receipts.get(write.partition());
            if (receipt == null
                    || commit.offset() < (write.transaction() == NONE ? receipt.mirroredTo() : receipt.abortedFrom())
                    || commit.timeMs() < receipt.lossBeginsMs()) {
                findings.add(Kind.LOST, write + " with " + commit + " is not covered by " + receipt);
            }
        }
        Set<Long> transactions = committedWrites().map(Write::transaction).collect(Collectors.toSet());
        for (Write write : sent.values()) {
            if (write.transaction() != NONE
                    && transactions.contains(write.transaction())
                    && !kept.contains(write.number())) {
                findings.add(Kind.TORN, write + " is missing from its visible transaction");
            }
        }
        checkResults();
        sent.keySet().retainAll(kept);
        confirmed.clear();
        return lost;
    }

    private Set<Long> observeLogs(List<Seen> content) {
        Set<Long> numbers = new HashSet<>();
        Map<TopicPartition, Seen> last = new HashMap<>();
        for (Seen record : content) {
            observe(record);
            Seen previous = last.put(record.partition(), record);
            if (!numbers.add(record.number())) {
                findings.add(Kind.REPEATED, record + " is stored twice");
            } else if (previous != null
                    && (previous.number() > record.number() || previous.offset() >= record.offset())) {
                findings.add(Kind.REORDERED, record + " follows " + previous);
            }
        }
        return numbers;
    }

    /** A record that a client has received counts as committed, even if its producer never learns that. */
    private void observe(Seen record) {
        Write write = sent.get(record.number());
        if (aborted.contains(record.number())) {
            findings.add(Kind.ABORTED, record + " is visible");
        } else if (write == null
                || write.checksum() != record.checksum()
                || !write.partition().equals(record.partition())) {
            findings.add(Kind.WRONG, record + " does not match its write: " + write);
        } else {
            acknowledged(write, record.offset());
        }
    }

    /** The results of each input partition must follow its records one to one. */
    private void checkResults() {
        Map<TopicPartition, TreeSet<Long>> waiting = committedWrites()
                .collect(Collectors.groupingBy(
                        Write::partition, Collectors.mapping(Write::number, Collectors.toCollection(TreeSet::new))));
        committedWrites().filter(write -> write.input() != NONE).forEach(result -> {
            if (!committed.containsKey(result.input())) {
                findings.add(Kind.WRONG, result + " has no visible input");
                return;
            }
            TreeSet<Long> inputs = waiting.get(sent.get(result.input()).partition());
            if (!inputs.remove(result.input())) {
                findings.add(Kind.REPEATED, result + " is the second result of its input");
            } else if (inputs.lower(result.input()) != null) {
                findings.add(Kind.SKIPPED, sent.get(inputs.first()) + " was passed without a result");
            }
        });
    }

    private Stream<Write> committedWrites() {
        return committed.keySet().stream().map(sent::get);
    }

    private Stream<Write> missing(Set<Long> present, long beforeMs) {
        return committed.entrySet().stream()
                .filter(commit -> commit.getValue().timeMs() < beforeMs && !present.contains(commit.getKey()))
                .map(commit -> sent.get(commit.getKey()));
    }

    private static Set<Long> numbers(Map<String, Set<Long>> byGroup, String group) {
        return byGroup.computeIfAbsent(group, any -> new HashSet<>());
    }
}
