package io.kagami.sim.lifecycle;

import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.configs.HeldRecords;
import io.kagami.protocol.status.KeptItem;
import io.kagami.protocol.status.ListedRange;
import io.kagami.sim.client.ReadCommitted;
import io.kagami.sim.client.Records;
import io.kagami.sim.mirror.Applications;
import io.kagami.sim.mirror.KeptReader;
import io.kagami.sim.source.ManagedTopic;
import io.kagami.sim.world.Invariant;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.utils.Utils;

/**
 * Compares what the clients of one topic name get on Kagami and on both sources before and after each step, by {@link Invariant#SAFE_ADVICE}.
 *
 * <p>A record needs no count if configs that its source has had remove it, unless Kagami was holding it. The preview of a recreate counts nothing, so
 * the target may lose each record that Kagami or a salvage file has.
 *
 * <p>A record that leaves Kagami's log must be in a kept range, by {@link Invariant#KEPT_UNTIL_ACCEPTED}, until an accept has counted it.
 */
final class AdviceAudit {
    /**
     * What a step has announced for the topic.
     *
     * @param counted how many records it may remove on Kagami
     * @param accepted how many records it may take from the log and the kept ranges for good
     * @param endsHold whether it gives up the held records
     * @param recreates whether it deletes the source's topic
     * @param handsOver whether it gives the source Kagami's configs, so that the count applies there too
     * @param undoes whether it gives the source its earlier configs
     */
    record Preview(
            long counted, long accepted, boolean endsHold, boolean recreates, boolean handsOver, boolean undoes) {
        static final Preview UNDO = new Preview(0, 0, false, true, false, true);

        static final Preview NOTHING = accepting(0, 0);
        static final Preview EVERYTHING = accepting(Long.MAX_VALUE, Long.MAX_VALUE);

        /** For an event on the source, which Kagami may follow. {@link LastCopyAudit} judges those. */
        static final Preview FOLLOWS_SOURCE = new Preview(0, 0, true, false, false, false);

        static Preview accepting(long counted, long accepted) {
            return new Preview(counted, accepted, false, false, false, false);
        }
    }

    private record Row(long offset, long timestamp, String key, String value) {
        @Override
        public String toString() {
            return value + "@" + offset;
        }
    }

    final String topic;

    /** The site from which Kagami copies the topic. */
    final Site origin;

    private final LifecycleWorld world;
    private final Site other;
    private final TopicPartition partition;
    private final Applications clients;
    private final List<?> untouched;

    /** The values of the records that some config of the origin removes. */
    private final Set<String> expired = new HashSet<>();

    private final Set<String> replaced = new HashSet<>();

    /** The origin's configs when Kagami last followed it. A push changes the present ones. */
    private Map<String, String> intended;

    /** The configs that Kagami may still have, because they changed during a step. Empty otherwise. */
    private Map<String, String> superseded = Map.of();

    private boolean hasCompacted;

    /** The documented limit: another producer has displaced these pushed records, so they are in the origin's tail too. */
    private final Set<String> displaced = new HashSet<>();

    private boolean hadMistake;
    private boolean mistakeInStep;
    private List<Row> inRanges = List.of();
    private Map<String, String> kagamiConfigs = Map.of();
    private List<Row> onKagami = List.of();
    private List<Row> onOrigin = List.of();

    AdviceAudit(LifecycleWorld world, String topic, Site origin, Site other) {
        this.world = world;
        this.topic = topic;
        this.origin = origin;
        this.other = other;
        this.partition = new TopicPartition(topic, 0);
        this.clients = world.mirror.applications;
        this.untouched = onOtherSite();
        onSourceChange();
    }

    private static List<Row> rows(List<Record> records) {
        // An interrupted undo or push can leave empty records at unused offsets.
        return records.stream()
                .filter(record -> record.valueSize() > 0)
                .map(record -> new Row(
                        record.offset(), record.timestamp(), Utils.utf8(record.key()), Utils.utf8(record.value())))
                .toList();
    }

    private static Set<String> values(Stream<Row> rows) {
        return rows.map(Row::value).collect(Collectors.toSet());
    }

    private List<?> onOtherSite() {
        return Arrays.asList(
                rows(other.consume(topic)),
                other.source.configs.containsKey(topic) ? new TreeMap<>(other.source.configs.get(topic)) : null,
                other.position(topic));
    }

    private List<Row> consumeOnKagami() {
        clients.client.refresh();
        return rows(clients.client.retry(
                LifecycleWorld.PATIENCE_MS,
                () -> clients.records.consume(
                        partition,
                        clients.records.offset(partition, Records.EARLIEST, IsolationLevel.READ_COMMITTED),
                        clients.records.offset(partition, Records.LATEST, IsolationLevel.READ_COMMITTED))));
    }

    private List<Row> readRanges(Predicate<ListedRange> which) {
        KeptReader reader = new KeptReader(origin.operator);
        return clients.client.retry(
                LifecycleWorld.PATIENCE_MS,
                () -> reader.rangesOf(topic).stream()
                        .filter(which)
                        .flatMap(range -> rows(reader.read(range, hasCompacted)).stream())
                        .toList());
    }

    /** The origin's owner has removed records. */
    void onMistake() {
        hadMistake = true;
        mistakeInStep = true;
    }

    /** The origin's owner has changed a config while a step runs. */
    void onSuddenConfig() {
        onMistake();
        superseded = intended;
        intended = origin.target.configs(topic);
        hasCompacted |= compacts(intended);
    }

    /** Must follow each write, config change or loss that the origin's own users cause, before its cleaner runs. */
    void onSourceChange() {
        if (world.role(topic).followsSource() && origin.log(topic) != null) {
            superseded = Map.of();
            intended = origin.target.configs(topic);
            hasCompacted |= compacts(intended);
        }
        List<Row> originNow = rows(origin.consume(topic));
        markDisplaced(originNow);
        onOrigin = originNow;
        markRemovable(onOrigin, onOrigin);
        markRemovable(onKagami, onKagami);
    }

    private void markDisplaced(List<Row> originNow) {
        Set<String> earlier = values(onOrigin.stream());
        originNow.stream()
                .filter(row -> !earlier.contains(row.value())
                        && onKagami.stream()
                                .anyMatch(own -> own.value().equals(row.value()) && own.offset() < row.offset()))
                .forEach(row -> displaced.add(row.value()));
    }

    private void markRemovable(List<Row> rows, List<Row> later) {
        for (Row row : rows) {
            if (expires(intended, row) || (!superseded.isEmpty() && expires(superseded, row))) {
                expired.add(row.value());
            }
            if ((compacts(intended) || compacts(superseded))
                    && later.stream()
                            .anyMatch(next ->
                                    next.offset() > row.offset() && next.key().equals(row.key()))) {
                replaced.add(row.value());
            }
        }
    }

    private boolean expires(Map<String, String> configs, Row row) {
        long retentionMs = Long.parseLong(configs.getOrDefault(ManagedTopic.RETENTION_MS, "604800000"));
        return configs.getOrDefault(ManagedTopic.POLICY, "delete").contains("delete")
                && retentionMs >= 0
                && row.timestamp() + retentionMs <= origin.source.env.wallMs();
    }

    private static boolean compacts(Map<String, String> configs) {
        return configs.getOrDefault(ManagedTopic.POLICY, "delete").contains("compact");
    }

    private boolean isRemovable(Row row, HeldRecords held) {
        return (expired.contains(row.value()) && (!held.deleted() || expires(kagamiConfigs, row)))
                || (replaced.contains(row.value()) && (!held.compacted() || compacts(kagamiConfigs)));
    }

    /** No step may change the unrelated topic with this name. */
    void checkOtherSite(Object step) {
        require(step, untouched.equals(onOtherSite()), () -> other + " had " + untouched + " and has " + onOtherSite());
    }

    /** The step must have taken its effect. Returns how many records it has removed on the strength of its preview. */
    int check(Object step, Preview preview) {
        checkOtherSite(step);
        TopicImage image = world.mirror.topic(topic);
        List<Row> kagamiNow = image == null ? List.of() : consumeOnKagami();
        List<Row> rangesNow = readRanges(range -> true);
        List<Row> originNow = rows(origin.consume(topic));
        if (!preview.undoes()) {
            markDisplaced(originNow);
        }
        checkRecords(step, "Kagami", kagamiNow);
        checkRecords(step, origin, originNow);
        if (image != null) {
            String committer = clients.position(Site.GROUP, topic, 0).metadata();
            require(step, !other.mirror.equals(committer), () -> "Kagami has the group's offset of " + other);
        }
        if (preview.undoes() && hasCompacted && compacts(origin.target.configs(topic))) {
            // The compaction that returns also covers the records that were written without it.
            intended = origin.target.configs(topic);
        }
        if (preview.undoes()) {
            // So does the retention that returns.
            Map<String, String> restored = origin.target.configs(topic);
            Stream.of(onKagami, inRanges, onOrigin)
                    .flatMap(List::stream)
                    .filter(row -> expires(restored, row))
                    .forEach(row -> expired.add(row.value()));
            markRemovable(inRanges, kagamiNow);
        }
        markRemovable(onKagami, kagamiNow);
        markRemovable(onOrigin, originNow);
        markRemovable(kagamiNow, kagamiNow);

        HeldRecords held = preview.endsHold() ? HeldRecords.NONE : HeldRecords.marked(kagamiConfigs);
        List<Row> lost = missing(
                Stream.concat(onKagami.stream(), inRanges.stream()).toList(),
                values(Stream.concat(kagamiNow.stream(), rangesNow.stream())),
                row -> isRemovable(row, held));
        world.require(
                values(lost.stream()).size() <= preview.accepted(),
                Invariant.KEPT_UNTIL_ACCEPTED,
                () -> "After " + step + ", nobody can read " + lost + " of " + topic + ", although only "
                        + preview.accepted() + " were accepted. The topic had " + kagamiConfigs + ", and its source "
                        + intended + ". The ranges are "
                        + world.simulated.kept().rangesOf(topic));

        // No preview counts what a mistake moves to a range.
        List<Row> moved = hadMistake ? readRanges(range -> range.cause() != KeptItem.Cause.DISCARDED) : List.of();
        List<Row> removed = missing(
                onKagami, values(Stream.concat(kagamiNow.stream(), moved.stream())), row -> isRemovable(row, held));
        require(
                step,
                removed.size() <= preview.counted(),
                () -> "Kagami has removed " + removed + ", although the preview counted " + preview.counted()
                        + ". The topic had " + kagamiConfigs + ", and its source " + intended);

        Set<String> kept = preview.recreates()
                ? values(Stream.of(kagamiNow.stream(), rangesNow.stream(), salvaged())
                        .flatMap(rows -> rows))
                : Set.of();
        List<Row> replacedOnOrigin = mistakeInStep
                ? List.of()
                : missing(onOrigin, values(originNow.stream()), row -> isRemovable(row, HeldRecords.NONE));
        require(
                step,
                kept.containsAll(values(replacedOnOrigin.stream()))
                        || (preview.handsOver() && replacedOnOrigin.size() <= preview.counted()),
                () -> origin + " has lost " + replacedOnOrigin + " with " + origin.target.configs(topic));

        if (world.role(topic) == Role.MIRRORED
                && world.mirror.phase(topic) == Phase.MIRRORING
                && origin.serves(topic)) {
            List<Row> lacking =
                    missing(originNow, values(kagamiNow.stream()), row -> isRemovable(row, HeldRecords.NONE));
            require(step, lacking.isEmpty(), () -> "Kagami lacks " + lacking + ", which the source keeps");
        }

        onKagami = kagamiNow;
        inRanges = rangesNow;
        mistakeInStep = false;
        kagamiConfigs = image == null ? Map.of() : image.configs();
        onSourceChange();
        return removed.size() + replacedOnOrigin.size();
    }

    private void checkRecords(Object step, Object cluster, List<Row> rows) {
        require(
                step,
                rows.stream().allMatch(row -> row.value().startsWith(origin.mirror + "-")),
                () -> cluster + " serves records of " + other + ": " + rows);
        List<Row> unique =
                rows.stream().filter(row -> !displaced.contains(row.value())).toList();
        require(step, values(unique.stream()).size() == unique.size(), () -> cluster + " repeats records: " + rows);
    }

    private static List<Row> missing(List<Row> before, Set<String> now, Predicate<Row> excused) {
        return before.stream()
                .filter(row -> !now.contains(row.value()) && !excused.test(row))
                .toList();
    }

    private Stream<Row> salvaged() {
        return world.mirror.ledger().stream()
                .filter(entry -> entry.topic().equals(topic) && entry.salvaged() != null)
                .flatMap(entry -> rows(ReadCommitted.visible(world.simulated.salvaged(entry))).stream());
    }

    private void require(Object step, boolean holds, Supplier<String> otherwise) {
        world.require(holds, Invariant.SAFE_ADVICE, () -> "After " + step + ", in " + topic + ": " + otherwise.get());
    }
}
