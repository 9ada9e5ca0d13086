package io.kagami.cli.mirrors.report;

import io.kagami.cli.view.Findings;
import io.kagami.cli.view.TopicNotes;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.status.CommandContext;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.TopicSummary;
import java.util.List;
import java.util.stream.Stream;

/** The findings about records that only one cluster has. A full screen must still show their topics and their remedy. */
record LastCopies(MirrorDescription mirror, List<TopicSummary> topics) {
    long tailRecords() {
        return tails().mapToLong(note -> note.number("records").orElseThrow()).sum();
    }

    private Stream<Notice> tails() {
        return mirror.health().notes().stream()
                .filter(note -> note.is(StatusCode.SOURCE_TAIL) || note.is(StatusCode.SOURCE_WRITTEN));
    }

    void rank(Findings findings, CommandContext context) {
        rankFailure(findings, StatusCode.TOPIC_DELETED, "deleted on the source");
        rankFailure(findings, StatusCode.TOPIC_RECREATED, "recreated on the source");
        rankFailure(findings, StatusCode.SOURCE_OFFSET_DECREASED, "recreated on the source");
        rankFailure(findings, StatusCode.RETENTION_GAP_KEPT, "records kept below a retention gap");
        rankFailure(findings, StatusCode.RETENTION_GAP_HALTED, "halted at a retention gap");
        rankMistake(
                findings,
                StatusCode.CONFIG_HELD,
                "a removal of records is held",
                mirror.health().held().stream()
                        .filter(note -> note.is(StatusCode.CONFIG_HELD))
                        .map(note -> note.values().get("topic")));
        mirror.health().held().stream()
                .filter(note -> note.is(StatusCode.HELD_AFTER_STOP))
                .forEach(note -> findings.setUrgent(note.code(), note.text(context)));
        tails().forEach(note -> findings.setUrgent(note.code(), note.text(context)));
        findings.setMinor(StatusCode.CONFIG_EXCLUDED.name());
    }

    private void rankFailure(Findings findings, StatusCode code, String what) {
        rankMistake(
                findings,
                code,
                what,
                topics.stream()
                        .filter(topic -> topic.failures().stream()
                                .anyMatch(partition -> partition.error() != null
                                        && partition.error().is(code)))
                        .map(TopicSummary::name));
    }

    private void rankMistake(Findings findings, StatusCode code, String what, Stream<String> concerned) {
        List<String> names = concerned.distinct().toList();
        if (!names.isEmpty()) {
            findings.setUrgent(code.name(), TopicNotes.names(names) + ": " + what + "; " + advice(code));
        }
    }

    /** All topics of a mirror can be undone, or none. */
    private String advice(StatusCode code) {
        Stream<Notice> errors = topics.stream()
                .flatMap(topic -> topic.failures().stream())
                .flatMap(partition -> Stream.ofNullable(partition.error()));
        boolean undoable = Stream.concat(errors, mirror.health().held().stream())
                .anyMatch(notice -> notice.is(code) && notice.offersUndo());
        return undoable ? "undo or accept it" : "refill the source, or accept it";
    }
}
