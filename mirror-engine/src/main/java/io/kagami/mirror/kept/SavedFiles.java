package io.kagami.mirror.kept;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.Texts;
import io.kagami.mirror.kept.core.Amount;
import io.kagami.mirror.kept.core.FileRules;
import io.kagami.mirror.kept.core.Item;
import io.kagami.mirror.ports.LocalCluster;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LossLedger;
import io.kagami.mirror.ports.LossLedger.FileEntry;
import io.kagami.mirror.ports.SavedRanges;
import io.kagami.mirror.ports.SavedRanges.Located;
import io.kagami.protocol.Printable;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.status.KeptItem.Cause;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;

/** Joins the salvage files of all nodes with their ledger entries, and removes them. Thread-safe; its stages complete on any thread. */
record SavedFiles(LocalCluster cluster, SavedRanges saved, LossLedger ledger) {
    /** Stands for the mirror of the files whose own is deleted or unknown. */
    static final String NO_MIRROR = "";

    /** @param missing whether only its ledger entries are left, as after the loss of a disk */
    record File(Located range, List<FileEntry> entries, boolean missing) {
        static File missing(List<FileEntry> entries) {
            LedgerEntry entry = entries.get(0).entry();
            return new File(
                    new Located(
                            entry.salvaged().broker(),
                            entry.salvaged().path(),
                            entry.topic(),
                            entry.topicId(),
                            entry.partition(),
                            0,
                            0,
                            0),
                    entries,
                    true);
        }

        Item item() {
            List<Cause> causes = entries.stream()
                    .map(each -> FileRules.causeOf(each.entry().kind()))
                    .toList();
            Cause cause = missing ? Cause.FILE_LOST : causes.isEmpty() ? Cause.UNRECORDED : Collections.max(causes);
            boolean acknowledged = entries.stream().allMatch(FileEntry::acknowledged);
            String id = Item.id(
                    range.topic(),
                    cause,
                    range.node(),
                    range.path(),
                    range.topicId(),
                    range.fromOffset(),
                    range.toOffset(),
                    entries.stream().map(FileEntry::id).toList());
            boolean undoable = !missing
                    && entries.stream()
                            .anyMatch(each ->
                                    !each.acknowledged() && each.entry().kind() == LedgerEntry.Kind.UNREAD_DELETED);
            return new Item(
                    id,
                    range.topic(),
                    range.topicId(),
                    cause,
                    Amount.ofOffsets(Math.max(0, range.toOffset() - range.fromOffset()), range.bytes()),
                    undoable,
                    FileRules.mayExpire(cause, acknowledged),
                    missing ? "node " + range.node() + " no longer has " + Printable.text(range.path()) : null,
                    null);
        }
    }

    /**
     * @param byId by the IDs of their items
     * @param gaps why files may be missing
     */
    record Listing(Map<String, File> byId, List<Notice> gaps, Entries entries) {
        static Listing failed(String reason) {
            return new Listing(Map.of(), List.of(StatusCode.KEPT_INCOMPLETE.of(reason)), Entries.NONE);
        }
    }

    /**
     * The ledger's entries for a set of files. Reading them costs the whole ledger, so a periodic listing reuses them while the files stay the same.
     *
     * @param repeats the consecutive listings that have found these files again
     */
    record Entries(Set<Located> files, List<FileEntry> all, long repeats) {
        static final Entries NONE = new Entries(Set.of(), List.of(), 0);

        private static final int LISTINGS_PER_READ = 20;
    }

    /** It never fails. */
    CompletionStage<Listing> list(String mirror) {
        return list(mirror, Entries.NONE);
    }

    CompletionStage<Listing> list(String mirror, Entries previous) {
        return saved.list()
                .thenCompose(found -> entries(Set.copyOf(found.ranges()), previous)
                        .thenApply(entries -> join(mirror, found, entries)))
                .exceptionally(
                        failure -> Listing.failed("the salvage files cannot be listed: " + Texts.reason(failure)));
    }

    /** A file is written before its entry, so the first repeat reads the ledger too. */
    private CompletionStage<Entries> entries(Set<Located> files, Entries previous) {
        long repeats = files.equals(previous.files()) ? previous.repeats() + 1 : 0;

        return repeats > 1 && repeats % Entries.LISTINGS_PER_READ != 0
                ? completedFuture(new Entries(files, previous.all(), repeats))
                : ledger.entriesWithFiles().thenApply(all -> new Entries(files, all, repeats));
    }

    private Listing join(String mirror, SavedRanges.Inventory found, Entries entries) {
        Map<List<?>, List<FileEntry>> byFile = entries.all().stream()
                .collect(Collectors.groupingBy(
                        each -> List.of(
                                each.entry().salvaged().broker(),
                                each.entry().salvaged().path()),
                        HashMap::new,
                        Collectors.toList()));
        Set<String> mirrors = cluster.mirrorNames();
        List<File> all = new ArrayList<>();
        for (Located range : found.ranges()) {
            all.add(new File(
                    range,
                    Objects.requireNonNullElse(byFile.remove(List.of(range.node(), range.path())), List.of()),
                    false));
        }
        byFile.values().stream()
                .filter(rest -> rest.stream()
                        .anyMatch(each -> !each.acknowledged()
                                && FileRules.isOnlyCopy(each.entry().kind())))
                .map(File::missing)
                .filter(file -> !found.silentNodes().contains(file.range().node()))
                .forEach(all::add);

        Map<String, File> files = new TreeMap<>();
        for (File file : all) {
            if (owner(file, mirrors).equals(mirror)) {
                files.put(file.item().id(), file);
            }
        }
        return new Listing(
                files,
                found.silentNodes().stream()
                        .map(node ->
                                StatusCode.KEPT_INCOMPLETE.of("node " + node + " has not listed its salvage files"))
                        .toList(),
                entries);
    }

    private String owner(File file, Set<String> mirrors) {
        return file.entries().stream()
                .map(each -> each.entry().mirror())
                .filter(mirrors::contains)
                .findFirst()
                .or(() -> cluster.topic(file.range().topic()).map(LocalTopic::mirror))
                .orElse(NO_MIRROR);
    }

    /** The entries are acknowledged first, so that no open entry names a file that is gone. */
    CompletionStage<Void> remove(File file) {
        CompletionStage<?> done = completedFuture(null);
        for (FileEntry each : file.entries()) {
            if (!each.acknowledged()) {
                done = done.thenCompose(
                        previous -> ledger.acknowledge(each.entry().mirror(), List.of(each.id())));
            }
        }
        return done.thenCompose(acknowledged -> file.missing()
                ? completedFuture(null)
                : saved.remove(file.range().node(), file.range().path()));
    }
}
