package io.kagami.mirror.cut.coordinator.core;

import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.cut.core.Header;
import io.kagami.mirror.cut.core.Header.Kind;
import io.kagami.mirror.ports.InternalRecords;
import io.kagami.mirror.ports.InternalRecords.OffsetRecord;
import io.kagami.mirror.ports.InternalRecords.StateRecord;
import io.kagami.mirror.ports.InternalRecords.Step;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Generates the logs of a chain of exactly-once applications, one record at a time. Stage N moves unique values from topic N to topic N + 1, and stores
 * in a changelog how many it has taken from each partition. Its producers take over each other's partitions at any time that Kafka allows.
 */
final class Source {
    static final int STAGES = 3;
    static final int PARTITIONS = 2;

    /** One batch with one record. */
    static final class Entry {
        final Header header;
        final long value;
        /** Null outside {@code __consumer_offsets}. */
        final OffsetRecord commit;

        boolean visible;
        boolean compacted;

        Entry(Header header, long value, OffsetRecord commit) {
            this.header = header;
            this.value = value;
            this.commit = commit;
            this.visible = header.kind() == Kind.PLAIN;
        }
    }

    final Map<PartitionName, List<Entry>> logs = new LinkedHashMap<>();
    final List<List<StateRecord>> states = List.of(new ArrayList<>(), new ArrayList<>());
    /** By input partition, what the group coordinator has applied. */
    final Map<PartitionName, GroupPosition> committed = new HashMap<>();
    /** The input partitions with an offset that it has neither applied nor dropped. */
    final Set<PartitionName> pending = new HashSet<>();

    /** The later stages have not begun, so their output topics count as not created yet. */
    int stages = STAGES;

    private final Random random;
    private final Map<PartitionName, Map<Long, List<Entry>>> open = new HashMap<>();
    private final List<Producer> producers = new ArrayList<>();
    /** The input partitions that no other producer can take over yet. */
    private final Set<PartitionName> owned = new HashSet<>();

    private long nextId;
    private boolean feeding = true;
    private Producer suspended;

    /** @param version2Percent the share of producers that use transaction version 2 */
    Source(Random random, int version2Percent) {
        this.random = random;
        for (int partition = 0; partition < PARTITIONS; partition++) {
            logs.put(data(STAGES, partition), new ArrayList<>());
            logs.put(offsetsLog(partition), new ArrayList<>());
            for (int stage = 0; stage < STAGES; stage++) {
                logs.put(data(stage, partition), new ArrayList<>());
                logs.put(changelog(stage, partition), new ArrayList<>());
                producers.add(new Producer(stage, producers.size(), random.nextInt(100) < version2Percent));
            }
        }
        logs.keySet().forEach(at -> open.put(at, new HashMap<>()));
    }

    static PartitionName data(int stage, int partition) {
        return new PartitionName("data" + stage, partition);
    }

    static PartitionName changelog(int stage, int partition) {
        return new PartitionName("changelog" + stage, partition);
    }

    static String group(int stage) {
        return "group" + stage;
    }

    private static PartitionName offsetsLog(int stage) {
        return new PartitionName(InternalRecords.OFFSETS_TOPIC, stage % PARTITIONS);
    }

    long lastStable(PartitionName at) {
        return open.get(at).values().stream()
                .mapToLong(entries -> entries.get(0).header.offset())
                .min()
                .orElse(logs.get(at).size());
    }

    void run(int steps) {
        for (int i = 0; i < steps; i++) {
            if (feeding && random.nextInt(25) == 0) {
                append(data(0, random.nextInt(PARTITIONS)), -1, 0, Kind.PLAIN, nextId++, null);
            } else {
                producers.get(random.nextInt(producers.size())).step();
            }
        }
    }

    /** One producer and its coordinator stop wherever they are, until the next call. Those with a pending offset are preferred. */
    void suspendAProducer() {
        List<Producer> committing = producers.stream()
                .filter(each -> open.get(offsetsLog(each.stage)).containsKey(each.id))
                .toList();
        List<Producer> choice = committing.isEmpty() || random.nextInt(3) == 0 ? producers : committing;
        suspended = choice.get(random.nextInt(choice.size()));
    }

    /** Stops the input, and lets the applications finish. */
    void drain() {
        feeding = false;
        suspended = null;
        do {
            run(100);
        } while (producers.stream().anyMatch(Producer::hasWork));
    }

    /** Removes the replaced records of a changelog from this offset on. */
    void compact(PartitionName at, int fromOffset) {
        boolean replaced = false;
        for (int offset = (int) lastStable(at) - 1; offset >= fromOffset; offset--) {
            Entry entry = logs.get(at).get(offset);
            entry.compacted |= replaced && entry.header.kind() == Kind.DATA;
            replaced |= entry.visible;
        }
    }

    private void append(PartitionName at, long producerId, int epoch, Kind kind, long value, OffsetRecord commit) {
        Entry entry = new Entry(new Header(logs.get(at).size(), 1, 1, producerId, (short) epoch, kind), value, commit);
        logs.get(at).add(entry);
        if (kind == Kind.DATA) {
            open.get(at).computeIfAbsent(producerId, id -> new ArrayList<>()).add(entry);
        } else if (open.get(at).containsKey(producerId)) {
            open.get(at).remove(producerId).forEach(each -> each.visible = kind == Kind.COMMIT);
        }
    }

    private final class Producer {
        private final int stage;
        private final int number;
        private final boolean bumps;
        private final Deque<Runnable> steps = new ArrayDeque<>();
        private long id = nextId++;
        private int epoch;

        Producer(int stage, int number, boolean bumps) {
            this.stage = stage;
            this.number = number;
            this.bumps = bumps;
        }

        private int position(PartitionName input) {
            return committed.containsKey(input) ? (int) committed.get(input).offset() : 0;
        }

        boolean hasWork() {
            return !steps.isEmpty()
                    || IntStream.range(0, PARTITIONS)
                            .mapToObj(partition -> data(stage, partition))
                            .anyMatch(input -> position(input) < logs.get(input).size());
        }

        void step() {
            if (this == suspended) {
                return;
            }
            PartitionName input = data(stage, random.nextInt(PARTITIONS));
            if (!steps.isEmpty()) {
                steps.remove().run();
            } else if (stage < stages && position(input) < lastStable(input) && owned.add(input)) {
                begin(input);
            }
        }

        private void state(Step step, int withEpoch, Set<PartitionName> partitions) {
            StateRecord state =
                    new StateRecord("id" + number, step, id, (short) withEpoch, bumps, Set.copyOf(partitions));
            steps.add(() -> states.get(number % states.size()).add(state));
        }

        private void write(Set<PartitionName> listed, PartitionName at, long value, OffsetRecord commit) {
            long producerId = id;
            int withEpoch = epoch;
            listed.add(at);
            steps.add(() -> {
                append(at, producerId, withEpoch, Kind.DATA, value, commit);
                if (commit != null) {
                    pending.add(commit.at());
                }
            });
        }

        private void begin(PartitionName input) {
            if (random.nextInt(30) == 0) {
                state(Step.INITIALIZED, ++epoch, Set.of());
            }
            state(Step.OTHER, epoch, Set.of());
            PartitionName changelog = changelog(stage, input.partition());
            List<Entry> stored = logs.get(changelog);
            int last = stored.size() - 1;
            while (last >= 0 && !stored.get(last).visible) {
                last--;
            }
            long count = last < 0 ? 0 : stored.get(last).value;
            int to = (int) Math.min(lastStable(input), position(input) + 1 + random.nextInt(20));
            Set<PartitionName> listed = new LinkedHashSet<>();
            for (Entry entry : logs.get(input).subList(position(input), to)) {
                if (entry.visible) {
                    write(listed, data(stage + 1, random.nextInt(PARTITIONS)), entry.value, null);
                    write(listed, changelog, ++count, null);
                }
            }
            OffsetRecord commit = new OffsetRecord(group(stage), input, GroupPosition.consumer(to, -1, ""));
            write(listed, offsetsLog(stage), 0, commit);
            if (random.nextInt(15) == 0) {
                state(Step.PREPARE_COMMIT, bumps ? epoch + 1 : epoch, listed);
            }
            if (random.nextInt(6) == 0) {
                listed.add(data(stage + 1, random.nextInt(PARTITIONS)));
            }
            end(listed, commit, changelog, random.nextInt(8) > 0);
        }

        private void end(Set<PartitionName> listed, OffsetRecord commit, PartitionName changelog, boolean commits) {
            epoch += bumps ? 1 : 0;
            long producerId = id;
            int withEpoch = epoch;
            Kind kind = commits ? Kind.COMMIT : Kind.ABORT;
            state(commits ? Step.PREPARE_COMMIT : Step.OTHER, epoch, listed);
            List<PartitionName> markers = new ArrayList<>(listed);
            listed.stream().filter(at -> random.nextInt(10) == 0).forEach(markers::add);
            Collections.shuffle(markers, random);
            int handedOver = Math.max(markers.indexOf(offsetsLog(stage)), markers.indexOf(changelog));
            for (int i = 0; i < markers.size(); i++) {
                PartitionName at = markers.get(i);
                pauseSometimes();
                steps.add(() -> append(at, producerId, withEpoch, kind, 0, null));
                if (i == handedOver) {
                    pauseSometimes();
                    steps.add(() -> {
                        if (commits) {
                            committed.put(commit.at(), commit.value());
                        }
                        pending.remove(commit.at());
                        owned.remove(commit.at());
                    });
                }
            }
            if (bumps && random.nextInt(30) == 0) {
                // The epoch has overflowed.
                id = nextId++;
                epoch = 0;
            }
            state(commits ? Step.COMPLETE_COMMIT : Step.OTHER, epoch, Set.of());
            if (random.nextInt(20) == 0) {
                steps.add(() -> append(markers.get(0), producerId, withEpoch, kind, 0, null));
            }
        }

        private void pauseSometimes() {
            steps.addAll(Collections.nCopies(random.nextInt(40) == 0 ? 25 : 0, () -> {}));
        }
    }
}
