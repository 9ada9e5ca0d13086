package io.kagami.mirror.kept;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.Texts;
import io.kagami.mirror.core.copy.FileRules;
import io.kagami.mirror.kept.core.Amount;
import io.kagami.mirror.kept.core.Item;
import io.kagami.mirror.ports.KeptRange;
import io.kagami.mirror.ports.LocalCluster;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LossLedger;
import io.kagami.mirror.ports.LossLedger.FileEntry;
import io.kagami.mirror.ports.SavedRanges;
import io.kagami.mirror.ports.SavedRanges.Located;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.status.KeptId;
import io.kagami.protocol.status.KeptItem.Cause;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Lists and removes what is kept outside the topics' logs: the kept ranges, and the salvage files of single nodes. The metadata alone has the ranges,
 * so they are listed whichever node is down. Thread-safe; its stages complete on any thread.
 */
record SavedItems(LocalCluster cluster, SavedRanges saved, LossLedger ledger) {
    /** Stands for the mirror of the items whose own is deleted or unknown. */
    static final String NO_MIRROR = "";

    sealed interface Saved {
        Item item();

        /** The ledger's entries about its records. */
        List<FileEntry> entries();
    }

    /** @param superseded whether later purges have filled its partition's {@code retention.bytes} */
    record Range(KeptRange range, List<FileEntry> entries, boolean superseded) implements Saved {
        @Override
        public Item item() {
            KeptRange.Purpose purpose = range.purpose();
            return new Item(
                    Item.id(range.origin().topic(), range.cause(), range.id()),
                    range.origin().topic(),
                    range.origin().topicId(),
                    range.cause(),
                    new Amount(range.records(), range.isCounted(), range.tally().bytes()),
                    range.cause().isPurge() || range.cause() == Cause.RECREATED || purpose.isOwned(),
                    FileRules.mayExpire(range.cause(), !entries.isEmpty() && isAcknowledged(entries)),
                    superseded ? 0 : purpose.lifetimeMs(),
                    null,
                    null);
        }

        /** The part that an earlier listing has shown, if the range has grown since. */
        Optional<Range> asOf(KeptId id) {
            if (!id.range().equals(range.name())
                    || id.toOffset() <= range.fromOffset()
                    || id.toOffset() > range.toOffset()) {
                return Optional.empty();
            }
            long offsets = id.toOffset() - range.fromOffset();
            long all = range.toOffset() - range.fromOffset();
            long bytes = Math.round((double) range.tally().bytes() * offsets / all);
            KeptRange part = range.upTo(
                    id.toOffset(),
                    range.isCounted() && range.records() == all
                            ? new KeptRange.Tally(id.toOffset(), offsets, bytes)
                            : new KeptRange.Tally(range.fromOffset(), 0, bytes));
            return Optional.of(new Range(
                    part,
                    entries.stream()
                            .filter(each -> concerns(each.entry(), part))
                            .toList(),
                    superseded));
        }
    }

    record File(Located file, List<FileEntry> entries) implements Saved {
        @Override
        public Item item() {
            Cause cause = FileRules.causeOf(
                    entries.stream().map(each -> each.entry().kind()).toList());
            String id = Item.id(
                    file.topic(),
                    cause,
                    file.node(),
                    file.path(),
                    file.topicId(),
                    file.fromOffset(),
                    file.toOffset(),
                    entries.stream().map(FileEntry::id).toList());
            return new Item(
                    id,
                    file.topic(),
                    file.topicId(),
                    cause,
                    Amount.ofOffsets(Math.max(0, file.toOffset() - file.fromOffset()), file.bytes()),
                    cause == Cause.UNREAD_DELETED && !isAcknowledged(entries),
                    FileRules.mayExpire(cause, isAcknowledged(entries)),
                    null,
                    null);
        }
    }

    private static boolean isAcknowledged(List<FileEntry> entries) {
        return entries.stream().allMatch(FileEntry::acknowledged);
    }

    /**
     * @param byId by the IDs of their items
     * @param gaps why files may be missing
     */
    record Listing(Map<String, Saved> byId, List<Notice> gaps, Entries entries) {
        /** An ID whose range has grown finds the records that it named. */
        Optional<Saved> find(String id) {
            return Optional.ofNullable(byId.get(id))
                    .or(() -> Item.keptIdOf(id)
                            .flatMap(kept -> ranges().filter(each ->
                                            each.range().origin().topic().equals(Item.topicOf(id))
                                                    && Item.hasCause(
                                                            id, each.range().cause()))
                                    .flatMap(each -> each.asOf(kept).stream())
                                    .findAny()));
        }

        Stream<Range> ranges() {
            return byId.values().stream().filter(Range.class::isInstance).map(Range.class::cast);
        }
    }

    /**
     * The ledger's entries for a set of files and ranges. Reading them costs the whole ledger, so a periodic listing reuses them while the set stays the same.
     *
     * @param repeats the consecutive listings that have found the set again
     */
    record Entries(Set<?> subjects, List<FileEntry> all, long repeats) {
        static final Entries NONE = new Entries(Set.of(), List.of(), 0);

        private static final int LISTINGS_PER_READ = 20;
    }

    /** It never fails. */
    CompletionStage<Listing> list(String mirror) {
        return list(mirror, Entries.NONE);
    }

    CompletionStage<Listing> list(String mirror, Entries previous) {
        return saved.list()
                .thenCompose(
                        found -> entries(found.ranges(), previous).thenApply(entries -> join(mirror, found, entries)))
                .exceptionally(failure ->
                        withoutFiles(mirror, "the salvage files cannot be listed: " + Texts.reason(failure)));
    }

    Listing withoutFiles(String mirror, String reason) {
        Listing ranges = join(mirror, new SavedRanges.Inventory(List.of(), List.of()), Entries.NONE);
        return new Listing(ranges.byId(), List.of(StatusCode.KEPT_INCOMPLETE.of("reason", reason)), Entries.NONE);
    }

    /** Records are saved before their entry is written, so the first repeat reads the ledger too. An ordinary purge has no entry. */
    private CompletionStage<Entries> entries(List<Located> files, Entries previous) {
        Set<Object> subjects = Stream.concat(
                        files.stream(),
                        saved.kept().stream()
                                .filter(range -> !range.cause().endsByItself()
                                        && !range.purpose().isOwned())
                                .map(KeptRange::id))
                .collect(Collectors.toSet());
        long repeats = subjects.equals(previous.subjects()) ? previous.repeats() + 1 : 0;
        return subjects.isEmpty() || (repeats > 1 && repeats % Entries.LISTINGS_PER_READ != 0)
                ? completedFuture(new Entries(subjects, previous.all(), repeats))
                : ledger.entriesWithFiles().thenApply(all -> new Entries(subjects, all, repeats));
    }

    private Listing join(String mirror, SavedRanges.Inventory found, Entries entries) {
        Map<List<?>, List<FileEntry>> byFile = entries.all().stream()
                .collect(Collectors.groupingBy(each -> List.of(
                        each.entry().salvaged().broker(),
                        each.entry().salvaged().path())));
        Set<String> mirrors = cluster.mirrorNames();
        Map<String, Saved> items = new TreeMap<>();
        for (Located located : found.ranges()) {
            List<FileEntry> own = Optional.ofNullable(byFile.remove(List.of(located.node(), located.path())))
                    .orElse(List.of());
            if (owner(own.stream().map(each -> each.entry().mirror()), located.topic(), mirrors)
                    .equals(mirror)) {
                File file = new File(located, own);
                items.put(file.item().id(), file);
            }
        }
        ranges(mirror, mirrors, byFile.values().stream().flatMap(List::stream).toList())
                .forEach(range -> items.put(range.item().id(), range));
        return new Listing(
                items,
                found.silentNodes().stream()
                        .map(node -> StatusCode.KEPT_INCOMPLETE.of(
                                "reason", "node " + node + " has not listed its salvage files"))
                        .toList(),
                entries);
    }

    /** The range of an undo's rewrite is left out, because the topic's own item stands for those records. */
    private List<Range> ranges(String mirror, Set<String> mirrors, List<FileEntry> entries) {
        Map<List<?>, List<FileEntry>> byPartition = entries.stream()
                .collect(Collectors.groupingBy(
                        each -> List.of(each.entry().topicId(), each.entry().partition())));
        List<Range> ranges = new ArrayList<>();
        for (KeptRange range : saved.kept()) {
            if (range.cause() != Cause.UNDOING
                    && owner(Stream.of(range.origin().mirror()), range.origin().topic(), mirrors)
                            .equals(mirror)) {
                List<FileEntry> own =
                        byPartition
                                .getOrDefault(
                                        List.of(
                                                range.origin().topicId(),
                                                range.origin().partition()),
                                        List.of())
                                .stream()
                                .filter(each -> concerns(each.entry(), range))
                                .toList();
                ranges.add(new Range(range, own, isSuperseded(range)));
            }
        }
        return ranges;
    }

    private boolean isSuperseded(KeptRange range) {
        return range.purpose().bytesMax() >= 0
                && saved.keptOf(range.origin()).stream()
                                .filter(other ->
                                        other.cause() == Cause.PURGED && other.fromOffset() >= range.toOffset())
                                .mapToLong(other -> other.tally().bytes())
                                .sum()
                        > range.purpose().bytesMax();
    }

    /** The entry of an imported file still names that file, so its offsets and its kind must tell. */
    private static boolean concerns(LedgerEntry entry, KeptRange range) {
        return entry.salvaged()
                .keptId()
                .map(id -> id.range().equals(range.name())
                        && range.fromOffset() < id.toOffset()
                        && id.toOffset() <= range.toOffset())
                .orElseGet(() -> {
                    boolean gap = entry.kind() == LedgerEntry.Kind.RETENTION_GAP;
                    return gap
                            ? entry.firstOffset() == range.toOffset()
                            : FileRules.causeOf(List.of(entry.kind())) == range.cause()
                                    && entry.firstOffset() < range.toOffset()
                                    && entry.lastOffset() >= range.fromOffset();
                });
    }

    private String owner(Stream<String> named, String topic, Set<String> mirrors) {
        return named.filter(mirrors::contains)
                .findFirst()
                .or(() -> cluster.topic(topic).map(LocalTopic::mirror))
                .orElse(NO_MIRROR);
    }

    /** The entries are acknowledged first, so that no open entry names records that are gone. */
    CompletionStage<Void> remove(Saved item) {
        CompletionStage<?> done = completedFuture(null);
        for (FileEntry each : item.entries()) {
            if (!each.acknowledged()) {
                done = done.thenCompose(
                        previous -> ledger.acknowledge(each.entry().mirror(), List.of(each.id())));
            }
        }
        return done.thenCompose(acknowledged -> item instanceof File file
                ? saved.remove(file.file().node(), file.file().path())
                : saved.end(((Range) item).range().id()));
    }
}
