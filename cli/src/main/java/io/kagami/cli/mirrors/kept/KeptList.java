package io.kagami.cli.mirrors.kept;

import io.kagami.cli.option.TopicOptions;
import io.kagami.cli.view.Json;
import io.kagami.cli.view.NoticeJson;
import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.Screen;
import io.kagami.cli.view.Table;
import io.kagami.protocol.MirrorMessages.ListKeptRecordsResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.Printable;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.status.KeptId;
import io.kagami.protocol.status.KeptItem;
import io.kagami.protocol.status.Notice;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The kept items as a table and as JSON.
 *
 * @param mirror empty for the kept records that belong to no mirror
 * @param allTopics whether no option has selected topics
 */
record KeptList(String mirror, boolean allTopics, List<KeptItem> items, List<Notice> gaps) {
    static KeptList read(Wire wire, String mirror, TopicOptions selection) {
        List<String> topics = selection.topics().isEmpty() ? List.of("all") : selection.topics();
        ListKeptRecordsResponse response = wire.mirrors(
                PrivateApi.LIST_KEPT_RECORDS,
                new MirrorTopicsRequest(mirror, topics, selection.exclude(), List.of()),
                ListKeptRecordsResponse.class);
        wire.check(
                response.errorCode(),
                response.errorMessage(),
                "Cannot list the kept records" + (mirror.isEmpty() ? "" : " of mirror " + mirror));
        return new KeptList(
                mirror,
                topics.equals(List.of("all")) && selection.exclude().isEmpty(),
                response.items(),
                response.gaps());
    }

    /** @throws Refused if that leaves no row, or a part of what a topic keeps in its log */
    KeptList only(List<KeptItem.Cause> causes) {
        List<KeptItem> chosen =
                items.stream().filter(item -> causes.contains(item.cause())).toList();
        if (chosen.isEmpty() && !items.isEmpty()) {
            throw new Refused("Nothing was changed, because no row has that cause. These topics have "
                    + items.stream().map(item -> item.cause().name()).distinct().collect(Collectors.joining(", "))
                    + ".");
        }
        Set<String> changedLogs = chosen.stream()
                .filter(item -> item.isInLog())
                .map(KeptItem::topic)
                .collect(Collectors.toSet());
        for (KeptItem item : items) {
            if (item.isInLog() && changedLogs.contains(item.topic()) && !causes.contains(item.cause())) {
                throw new Refused(
                        "Nothing was changed, because that can also remove the " + item.cause() + " records of "
                                + Printable.text(item.topic()) + ". To accept both, add --cause " + item.cause() + ".");
            }
        }
        return new KeptList(mirror, allTopics, chosen, gaps);
    }

    /** The arguments that name the mirror in a suggested command. */
    List<String> positionals() {
        return mirror.isEmpty() ? List.of() : List.of(mirror);
    }

    List<String> topicsWith(KeptItem.Cause cause) {
        return items.stream()
                .filter(item -> item.cause() == cause)
                .map(KeptItem::topic)
                .toList();
    }

    List<String> lines(Screen screen) {
        if (items.isEmpty()) {
            String none = mirror.isEmpty()
                    ? "No selected kept record is without a mirror. To list what a mirror keeps, give its name."
                    : "Mirror " + mirror + " keeps no records" + (allTopics ? "" : " of these topics")
                            + " that its source has removed.";
            return screen.fit(gaps.isEmpty() ? none : "Nothing was found on the nodes that have responded.");
        }
        Table table = new Table("TOPIC", "WHY", "RECORDS", "SIZE", "UNTIL");
        items.forEach(item -> table.row(
                item.topic(), item.cause().text(), item.recordsText(), Numbers.bytes(item.bytes()), item.untilText()));
        List<String> notes = new ArrayList<>();
        items.stream()
                .filter(item -> item.cause() == KeptItem.Cause.RECREATED && item.isInLog())
                .forEach(item -> notes.add(
                        item.topic() + ": the new topic is not mirrored until the change is undone or accepted."));
        items.stream()
                .filter(item -> item.detail() != null)
                .forEach(item -> notes.add(item.topic() + ": " + item.detail() + "."));
        items.stream()
                .filter(item -> item.obstacle() != null)
                .map(item -> item.topic() + " cannot be accepted now: " + item.obstacle() + ".")
                .distinct()
                .forEach(notes::add);
        if (items.stream().anyMatch(item -> item.expiry() == KeptItem.Expiry.STOPPED)) {
            notes.add(
                    "So much of the mirror is affected at once that these changes do not expire. Decide on each of them.");
        }
        if (items.stream().anyMatch(item -> item.expiresAtMs() >= 0)) {
            notes.add("After the time under UNTIL, Kagami accepts the change by itself and deletes the kept records.");
        }
        List<String> lines = new ArrayList<>(table.lines());
        if (!notes.isEmpty()) {
            lines.add("");
            notes.forEach(note -> lines.addAll(screen.fit(Printable.text(note))));
        }
        return lines;
    }

    List<String> warnings() {
        return gaps.stream()
                .map(gap -> "Warning: " + Printable.text(gap.text()) + ".")
                .toList();
    }

    KeptJson json() {
        return new KeptJson(
                mirror.isEmpty() ? null : mirror,
                gaps.isEmpty(),
                items.stream().map(KeptList::json).toList(),
                NoticeJson.of(gaps));
    }

    record KeptJson(String mirror, boolean complete, List<ItemJson> items, List<NoticeJson> gaps) {}

    private static ItemJson json(KeptItem item) {
        return new ItemJson(
                item.topic(),
                item.cause().name(),
                item.ranges().stream().map(KeptId::toString).toList(),
                Json.known(item.records()),
                item.exact(),
                Json.known(item.bytes()),
                item.expiry().name(),
                Json.known(item.expiresAtMs()),
                item.undoable(),
                item.detail(),
                item.obstacle());
    }

    record ItemJson(
            String topic,
            String cause,
            List<String> ranges,
            Long records,
            boolean exact,
            Long bytes,
            String expiry,
            Long expiresAtMs,
            boolean undoable,
            String detail,
            String obstacle) {}
}
