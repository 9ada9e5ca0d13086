package io.kagami.sim.lifecycle;

import io.kagami.mirror.core.Phase;
import io.kagami.mirror.kept.core.Item;
import io.kagami.protocol.MirrorMessages.ListKeptRecordsResponse;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.status.KeptItem;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.lifecycle.AdviceAudit.Preview;
import io.kagami.sim.mirror.Operator;
import io.kagami.sim.mirror.TargetWorld;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigResource;

/** An operator without judgement, who takes any step that a response, a check, a description or a receipt offers. Each step is audited. */
final class TrustingOperator {
    /** How many hints in the responses to hints are followed. */
    private static final int DEPTH_MAX = 3;

    /** The runbook's command. */
    private static final List<String> HOLDS = List.of("mirror.log.start.held", "mirror.compaction.held");

    /** Runs the requests of a step, waits for its effect, and audits all topics. */
    interface Steps {
        /** @param previews by topic; they count only for the topics that Kagami copies from the site */
        void take(Site site, Object step, Map<String, Preview> previews, Runnable requests);
    }

    private record Hint(Advice advice, Notice notice, Order answered, String topic) {}

    private final LifecycleWorld world;
    private final Steps steps;
    private final Consumer<Advice> taken;
    private int sent;

    TrustingOperator(LifecycleWorld world, Steps steps, Consumer<Advice> taken) {
        this.world = world;
        this.steps = steps;
        this.taken = taken;
    }

    /** Runs a guide's command, and then one hint of its response for each topic. */
    void run(Site site, Order order) {
        run(site, order, Map.of(), DEPTH_MAX);
    }

    /** Takes one of the steps that the topic's status offers, if there is any. */
    void review(Site site, String topic) {
        followAny(site, hints(status(site, topic), Order.of(Command.RECOVER, topic), topic), DEPTH_MAX);
    }

    /** Takes this step if the topic's status offers it. */
    void review(Site site, String topic, Advice wanted) {
        followAny(
                site,
                hints(status(site, topic), Order.of(Command.RECOVER, topic), topic).stream()
                        .filter(hint -> hint.advice() == wanted)
                        .toList(),
                DEPTH_MAX);
    }

    private List<Notice> status(Site site, String topic) {
        List<Notice> notices = new ArrayList<>();
        world.attempt(() -> {
            MirrorDescription description = site.operator.describe();
            notices.addAll(Remedies.failures(description, topic));
            description.health().held().stream()
                    .filter(notice -> notice.values().getOrDefault("topics", "").contains(topic))
                    .forEach(notices::add);
            site.operator.check(topic).findings().stream()
                    .map(MirrorFinding::notice)
                    .filter(Objects::nonNull)
                    .forEach(notices::add);
            site.operator.receipts().stream()
                    .filter(receipt -> receipt.topic().equals(topic)
                            && world.role(topic) == Role.WRITABLE
                            && receipt.stopId() == world.mirror.topic(topic).desiredIndex())
                    .flatMap(receipt -> receipt.differenceCodes().stream())
                    .forEach(difference -> notices.add(new Notice(difference.code(), Map.of())));
        });
        return notices;
    }

    private static List<Hint> hints(List<Notice> notices, Order answered, String topic) {
        return notices.stream()
                .flatMap(notice ->
                        Advice.offered(notice).stream().map(advice -> new Hint(advice, notice, answered, topic)))
                .toList();
    }

    private void followAny(Site site, List<Hint> hints, int depth) {
        if (hints.isEmpty() || depth == 0) {
            return;
        }
        Hint hint = Mix.pick(world.random, hints);
        world.simulated.note("ADVICE", site.mirror + ": " + hint);
        taken.accept(hint.advice());
        switch (hint.advice()) {
            case DELETE_TOPIC -> replaceTopic(site, hint.topic(), depth - 1);
            case END_HOLD -> endHold(site, hint.topic());
            case ACCEPT -> accept(site, hint.topic());
            case UNDO -> undo(site, hint.topic());
            case SALVAGE -> appendTail(site, hint.topic());
            default ->
                run(
                        site,
                        hint.advice().order(hint.answered(), hint.topic()).orElseThrow(),
                        Map.of(hint.topic(), List.of(hint.notice())),
                        depth - 1);
        }
    }

    /** @param advised the notices that have advised the order, by topic. Their counts are a part of the preview. */
    private void run(Site site, Order order, Map<String, List<Notice>> advised, int depth) {
        Map<String, Preview> previews = new HashMap<>();
        List<TopicResult> results = new ArrayList<>();
        steps.take(site, order, previews, () -> {
            Map<String, List<Notice>> shown = new HashMap<>();
            if (order.hasPreview()) {
                MirrorResponse dryRun = send(site, order.dryRun());
                if (dryRun.errorCode() != 0) {
                    return;
                }
                dryRun.topics().forEach(result -> shown.put(result.topic(), result.causes()));
            }
            if (shown.values().stream()
                    .flatMap(List::stream)
                    .anyMatch(cause -> cause.is(StatusCode.START_NOT_COMPARED))) {
                // A fault has kept the dry run from counting, so there is no preview to go by.
                return;
            }
            for (String topic : Site.TOPICS) {
                previews.put(
                        topic,
                        preview(
                                order,
                                topic,
                                Stream.of(advised, shown)
                                        .flatMap(notices -> notices.getOrDefault(topic, List.of()).stream())
                                        .toList()));
            }
            results.addAll(send(site, order).topics());
        });
        for (TopicResult result : results) {
            if (Site.TOPICS.contains(result.topic())) {
                followAny(site, hints(result.causes(), order, result.topic()), depth);
            }
        }
    }

    private MirrorResponse send(Site site, Order order) {
        MirrorResponse response =
                site.operator.command(order.command().api, order.request(site.mirror, "advice-" + ++sent));
        world.simulated.note("RESULT", order + ": " + response);
        return response;
    }

    private Preview preview(Order order, String topic, List<Notice> notices) {
        return new Preview(
                notices.stream()
                        .mapToLong(notice -> count(order, topic, notice))
                        .max()
                        .orElse(0),
                notices.stream()
                        .filter(notice ->
                                notice.is(StatusCode.ACCEPT_REMOVES) || notice.is(StatusCode.ACCEPT_REMOVES_AT_MOST))
                        .mapToLong(notice -> count(order, topic, notice))
                        .max()
                        .orElse(0),
                false,
                notices.stream().anyMatch(notice -> notice.is(StatusCode.PUSH_RECREATES)),
                order.command() == Command.HANDOVER,
                false);
    }

    private long count(Order order, String topic, Notice notice) {
        boolean truncates =
                order.options().contains("truncate-local") || order.options().contains("from-scratch");
        return switch (StatusCode.valueOf(notice.code())) {
            case RESTORE_TRUNCATES -> number(notice, "offsets");
            case LOGS_DIVERGE,
                    LOCAL_RECORDS,
                    NO_ALIGNMENT_POSITION,
                    RETENTION_GAP_KEPT,
                    START_WOULD_TRUNCATE,
                    START_UNALIGNED -> truncates ? number(notice, "offsets") : 0;
            case ACCEPT_REMOVES, ACCEPT_REMOVES_AT_MOST -> number(notice, "records");
            // The records of a failed partition may differ from the source's.
            case RECOPY_TRUNCATES -> number(notice, world.mirror.phase(topic) == Phase.FAILED ? "offsets" : "missing");
            default -> 0;
        };
    }

    /** Some values list the ranges after their total. */
    private static long number(Notice notice, String name) {
        return Long.parseLong(notice.values().get(name).split(" ", 2)[0]);
    }

    /** The advice says that this loses all records. */
    private void replaceTopic(Site site, String topic, int depth) {
        if (world.role(topic).followsSource()) {
            run(site, Order.of(Command.FAILOVER, topic), Map.of(), 0);
        }
        steps.take(
                site,
                "the deletion of " + topic,
                Map.of(topic, Preview.EVERYTHING),
                () -> world.mirror.applications.admin.deleteTopic(topic));
        run(site, Order.of(Command.START, topic), Map.of(), depth);
    }

    private void accept(Site site, String topic) {
        Map<String, Preview> previews = new HashMap<>();
        steps.take(site, "the accept of " + topic, previews, () -> {
            boolean all = world.random.nextBoolean();
            List<KeptItem> rows = site.operator.kept(topic).items().stream()
                    .filter(item -> all || isInLog(item))
                    .toList();
            if (!rows.isEmpty()) {
                previews.put(
                        topic,
                        Preview.accepting(
                                records(rows.stream().filter(TrustingOperator::isInLog)), records(rows.stream())));
                world.simulated.note(
                        "RESULT",
                        rows + ": "
                                + site.operator.accept(
                                        topic, new ListKeptRecordsResponse((short) 0, null, rows, List.of())));
            }
        });
    }

    private static boolean isInLog(KeptItem item) {
        return !Item.isSaved(item.ids().getFirst());
    }

    /** An unknown count stands for any. */
    private static long records(Stream<KeptItem> rows) {
        return rows.mapToLong(row -> row.records() < 0 ? Integer.MAX_VALUE : row.records())
                .sum();
    }

    /** It may recreate the source's topic, and removes nothing on Kagami. */
    private void undo(Site site, String topic) {
        MirrorTopicsRequest request = new MirrorTopicsRequest(
                site.mirror,
                List.of(topic),
                List.of(),
                List.of("consumers-stopped", "accept-markers"),
                "advice-" + ++sent,
                Order.TIMEOUT_MS,
                null);
        steps.take(
                site,
                "the undo of " + topic,
                Map.of(topic, Preview.UNDO),
                () -> world.simulated.note(
                        "RESULT",
                        site.operator
                                .command(PrivateApi.UNDO_MIRROR_TOPICS, request)
                                .toString()));
    }

    private void endHold(Site site, String topic) {
        steps.take(
                site,
                "the end of the hold of " + topic,
                Map.of(topic, Preview.FOLLOWS_SOURCE),
                () -> HOLDS.forEach(
                        key -> world.mirror.applications.alterConfig(ConfigResource.Type.TOPIC, topic, key, "false")));
    }

    /** The runbook allows repeating each command, so the files of earlier tails are produced too. */
    private void appendTail(Site site, String topic) {
        steps.take(site, "the salvage of " + topic, Map.of(), () -> {
            MirrorResponse response;
            do {
                response = site.operator.salvage(topic);
            } while (TargetWorld.codes(response).contains(StatusCode.TAIL_CONTINUES));
            if (Operator.errorOf(response) == 0) {
                site.operator.ledger().stream()
                        .filter(entry -> entry.kind() == LedgerEntry.Kind.TAIL_SALVAGED
                                && entry.topicId()
                                        .equals(world.mirror.topic(topic).id()))
                        .forEach(entry -> site.operator.produceSalvaged(entry));
            }
        });
    }
}
