package io.kagami.mirror.kept;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.Feature;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.kept.core.Item;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.ports.KeptRange;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.sync.configs.core.SourcePolicy;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/**
 * Removes one item. Time has passed since its survey, so each step first checks that the topic is still as it was then. Used on the mirror's loop only.
 *
 * @param term of this coordinator
 */
record Removals(MirrorContext mirror, int term, Survey survey, KeptRecords.Commands commands) {
    /** @param topic as it was before the survey; null if it did not exist */
    CompletableFuture<?> remove(Item item, LocalTopic topic, Survey.Result found) {
        requireFree(item.topic());
        if (item.id().equals(Item.idOfPredecessor(item.topic(), item.topicId()))) {
            return survey.predecessors().remove(item.topicId());
        } else if (Item.isSaved(item.id())) {
            return mirror.flow()
                    .on(survey.files().remove(found.saved().find(item.id()).orElseThrow()));
        }
        requireUnchanged(mirror.cluster().topic(item.topic()).equals(Optional.ofNullable(topic)));
        return switch (item.cause()) {
            case DELETED -> deleteCopy(topic);
            case RECREATED -> deleteCopy(topic).thenCompose(deleted -> startAnew(topic.name()));
            case CONFIG_HELD -> applyConfigs(item, topic);
            case RECORDS_HELD -> deleteHeld(item, topic, found).thenCompose(deleted -> applyConfigs(item, topic));
            case HELD_AFTER_FAILOVER -> endHold(item, topic);
            case RETENTION_GAP -> passGap(topic, found);
            default -> throw new AssertionError(item);
        };
    }

    private void requireFree(String topic) {
        survey.obstacle(topic).ifPresent(obstacle -> {
            throw new Halt(StatusCode.ACCEPT_BLOCKED.of("reason", obstacle));
        });
    }

    private static void requireUnchanged(boolean unchanged) {
        if (!unchanged) {
            throw new Halt(StatusCode.KEPT_CHANGED.of());
        }
    }

    /** A failover would make the topic writable, and could cost the other topics their consistent cut, so the copy is deleted while it is mirrored. */
    private CompletableFuture<?> deleteCopy(LocalTopic topic) {
        return commands.forget(topic).thenCompose(forgotten -> {
            requireFree(topic.name());
            return mirror.flow().on(mirror.cluster().deleteMirrorTopic(mirror.name(), term, topic));
        });
    }

    CompletableFuture<?> startAnew(String topic) {
        return commands.startAnew(topic)
                .thenAccept(results ->
                        requireSuccess(results, "the copy was deleted, but the new topic must be started: "));
    }

    private static void requireSuccess(List<TopicResult> results, String prefix) {
        results.stream().filter(result -> result.errorCode() != 0).findFirst().ifPresent(result -> {
            throw new Refused(result.errorCode(), prefix + result.errorMessage());
        });
    }

    /** The end of the hold would only move these records into a kept range, as it does with those that the source has deleted since. */
    private CompletableFuture<?> deleteHeld(Item item, LocalTopic topic, Survey.Result found) {
        requireUnchanged(survey.logs().holdId(topic).equals(item.key()));
        return mirror.cluster().supports(Feature.FORMAT_11)
                ? survey.leaders()
                        .deleteAccepted(LogItems.sourceStarts(found.statuses().of(topic.name())))
                : CompletableFuture.completedFuture(null);
    }

    /** The sync applies nothing if it reads other configs than those in the item's ID. */
    private CompletableFuture<?> applyConfigs(Item item, LocalTopic topic) {
        requireUnchanged(survey.logs().holdId(topic).equals(item.key()));
        return survey.logs().configs().acceptNow(topic.name()).thenCompose(synced -> {
            if (survey.logs().isHeld(topic.name())) {
                requireUnchanged(survey.logs().holdId(topic).equals(item.key()));
                throw new Halt(StatusCode.ACCEPT_BLOCKED.of(
                        "reason", "the config sync has failed; the mirrors describe command shows why"));
            }
            return acknowledgeHeld(topic);
        });
    }

    private CompletableFuture<?> endHold(Item item, LocalTopic topic) {
        requireUnchanged(survey.logs().stoppedHoldId(topic).equals(Optional.of(item.id())));
        return mirror.flow()
                .on(mirror.cluster()
                        .configs()
                        .alter(
                                topic.name(),
                                SourcePolicy.onAcceptance(survey.logs().destination(topic.name()))))
                .thenCompose(altered -> {
                    survey.logs().configs().soon();
                    return acknowledgeHeld(topic);
                });
    }

    /** The entry of a failed salvage, which has a negative mark, says that the log holds the records. */
    private CompletableFuture<Void> acknowledgeHeld(LocalTopic topic) {
        return acknowledge(topic, entry -> entry.kind() == LedgerEntry.Kind.UNREAD_DELETED && entry.mark() < 0);
    }

    private CompletableFuture<?> passGap(LocalTopic topic, Survey.Result found) {
        requireUnchanged(!survey.logs().isHeld(topic.name()));
        return commands.recover(
                        topic.name(), survey.logs().needsTruncation(topic) ? Set.of(Permit.TRUNCATE_LOCAL) : Set.of())
                .thenCompose(results -> {
                    requireSuccess(results, "");
                    return acknowledge(
                            topic, entry -> entry.kind() == LedgerEntry.Kind.RETENTION_GAP && entry.salvaged() == null);
                })
                .thenCompose(acknowledged -> mirror.flow().on(survey.files().list(mirror.name())))
                .thenCompose(listing -> mirror.flow()
                        .each(
                                listing.ranges()
                                        .filter(kept -> isOfHaltedLog(kept, topic, found))
                                        .toList(),
                                1,
                                survey.files()::remove));
    }

    /** A leader keeps its log before it continues above a gap. Such a range has only records that have just been accepted. */
    private static boolean isOfHaltedLog(SavedItems.Range kept, LocalTopic topic, Survey.Result before) {
        KeptRange range = kept.range();
        return !before.saved().byId().containsKey(kept.item().id())
                && !range.purpose().isOwned()
                && range.origin().topicId().equals(topic.topicId())
                && before.statuses().of(topic.name()).stream()
                        .filter(part -> LogItems.isHalted(part)
                                && part.id().partition() == range.origin().partition())
                        .flatMap(part -> part.log().stream())
                        .anyMatch(
                                log -> range.fromOffset() >= log.startOffset() && range.toOffset() <= log.endOffset());
    }

    private CompletableFuture<Void> acknowledge(LocalTopic topic, Predicate<LedgerEntry> which) {
        return mirror.flow()
                .on(mirror.ledger()
                        .acknowledge(
                                mirror.name(),
                                which.and(entry -> entry.topicId().equals(topic.topicId()))));
    }
}
