package io.kagami.mirror.inspect;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.acls.DestinationAcls;
import io.kagami.mirror.core.acls.SourceLogins;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.ports.LocalAcls;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.use.StreamsTopics;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** The part of a plan that tells what a prefix means for the applications of these topics. Used on the mirror's loop only. */
record PrefixPreview(MirrorContext mirror, List<String> topics) {
    private static final long TIMEOUT_MS = 5_000;

    CompletableFuture<List<MirrorFinding>> run(List<String> sourceGroups) {
        List<MirrorFinding> findings = new ArrayList<>();
        if (mirror.config().prefix().isEmpty() || topics.isEmpty()) {
            return CompletableFuture.completedFuture(findings);
        }
        warn(
                findings,
                FindingKind.ACLS,
                openTopics(),
                names -> StatusCode.PREFIX_OPEN
                        .of("topics", names)
                        .with("prefix", mirror.config().prefix().text()));
        warn(
                findings,
                FindingKind.MIRROR_CONFIG,
                topics.stream()
                        .filter(topic -> StreamsTopics.isChangelog(topic) || StreamsTopics.isRepartition(topic))
                        .map(mirror.config().prefix()::strip)
                        .toList(),
                names -> effect(
                                "Kafka Streams does not find its internal topics, so its applications cannot resume here with their state")
                        .with("topics", names)
                        .with("advice", "Use no prefix for a standby, or add these topics to topics.exclude"));
        return localGroups().thenApply(local -> {
            if (local == null) {
                findings.add(FindingKind.GROUPS.of(
                        Severity.UNKNOWN,
                        effect("the source's groups keep their IDs, which could not be compared with this cluster's")));
            } else {
                warn(
                        findings,
                        FindingKind.GROUPS,
                        sourceGroups.stream()
                                .filter(local::contains)
                                .filter(mirror.config().syncs().groups()::matches)
                                .map(Printable::of)
                                .toList(),
                        names -> effect(
                                        "groups keep their IDs, so each of these becomes one group with the offsets of both clusters")
                                .with("groups", names)
                                .with("advice", "If they are different applications, add them to groups.exclude"));
            }
            return findings;
        });
    }

    private Notice effect(String text) {
        return StatusCode.PREFIX_EFFECT.of("prefix", mirror.config().prefix().text(), "effect", text);
    }

    private List<String> openTopics() {
        LocalAcls local = mirror.cluster().acls();
        if (!local.hasAuthorizer()) {
            return topics;
        }
        DestinationAcls acls = local.snapshot().seenBy(mirror.name());
        return SourceLogins.openTopics(acls.owners().keySet(), topics, acls.allowIfNoAcl());
    }

    /** The groups of the destination's other topics, or null if they cannot be read. */
    private CompletableFuture<Set<String>> localGroups() {
        Set<String> others = new HashSet<>(mirror.cluster().topicNames());
        mirror.topicNames().forEach(others::remove);
        CompletableFuture<Set<String>> read = Stages.map(
                mirror.flow().on(mirror.groups().standings(others)), standings -> standings.keySet(), failure -> null);
        return mirror.flow().within(TIMEOUT_MS, read, null);
    }

    private static void warn(
            List<MirrorFinding> findings, FindingKind kind, List<String> names, Function<String, Notice> notice) {
        if (!names.isEmpty()) {
            findings.add(kind.of(Severity.WARNING, notice.apply(Texts.some(names))));
        }
    }
}
