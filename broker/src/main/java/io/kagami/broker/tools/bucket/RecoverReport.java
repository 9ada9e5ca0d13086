package io.kagami.broker.tools.bucket;

import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.config.BrokerConfig;
import io.kagami.broker.config.BucketConfig;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.PointRecovery;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.protocol.Printable;
import io.kagami.protocol.command.Sizes;
import io.kagami.protocol.status.CommandContext;
import io.kagami.protocol.status.CommandText;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/** Tells the operator how the recovered cluster differs from the original, and what to run next. */
record RecoverReport(BucketSession session, BrokerConfig config, PointRecovery metadata) {
    void plan(long bytes, long bytesInBucket, List<String> missingSecrets, Map<String, String> keptDefaults) {
        ClusterState point = metadata.point();
        List<String> chosen = topics(topic -> true);
        long all = point.topics().keySet().stream()
                .filter(name -> !OwnTopics.contains(name))
                .count();
        print(chosen.size() + " of " + all + " topics, " + Sizes.format(bytes + bytesInBucket) + ": "
                + Texts.some(chosen));
        if (bytesInBucket > 0) {
            print(
                    "Note: " + Sizes.format(bytesInBucket)
                            + " stay in the bucket, where the node reads them. Their objects exist, but only the verify command or --download checks their contents now.");
        }
        missingSecrets.forEach(secret -> print("Note: Set again: " + secret));
        keptDefaults.forEach((key, value) -> print(
                "Note: The server file has another default than the original, so topics without their own value get "
                        + key + "=" + Printable.text(value)));
        note(
                "These topics were being copied again, so their failover needs --force, and an earlier point may have more",
                topics(topic -> topic.role().refill() != TopicRole.Refill.NONE));
        note("The failover of these topics finishes when the node starts", topics(TopicImage::stopping));
        note(
                "These topics are no longer pushed, and their target may be ahead",
                topics(topic -> topic.role().isPushed()));
        note(
                "These topics no longer forward writes",
                topics(topic -> topic.role().isForwarded()));
        note(
                "These topics are writable, and their producers must restart",
                topics(topic -> !topic.role().isWrittenByMirror()));
        note(
                "These dynamic configs of single brokers are dropped",
                point.brokerConfigs().entrySet().stream()
                        .filter(broker -> !broker.getKey().equals(ClusterImage.ALL_BROKERS)
                                && !ClusterImage.isServerFile(broker.getKey()))
                        .flatMap(broker -> broker.getValue().keySet().stream())
                        .distinct()
                        .sorted()
                        .map(Printable::of)
                        .toList());
        if (!metadata.frozen() && BucketConfig.of(config).isEmpty()) {
            print("Note: The server file has no bucket.url, so the new standby has no backup.");
        }
    }

    void done(List<PointRecovery.Lost> losses, boolean inChart) {
        losses.stream()
                .filter(lost -> !lost.fromOffsets().isEmpty())
                .forEach(lost -> print("Warning: " + lost.cause() + ", as the ledger records: "
                        + Texts.named(
                                lost.fromOffsets().keySet(),
                                id -> LogRecovery.nameOf(metadata.point(), id).toString())));
        print("Recovered as the cluster " + metadata.clusterId() + ", with one replica of each partition. "
                + (metadata.frozen()
                        ? "It is frozen: it mirrors, deletes and uploads nothing."
                        : "Mirroring and retention resume when it starts."));
        if (inChart) {
            print("To start it, upgrade the Helm release without recovery.enabled. Run further commands in its pod.");
        } else {
            // An override may be a secret.
            print(
                    session.options().overrides.isEmpty()
                            ? "Start it:"
                            : "Start it, adding the same --override options:");
            print("  kagami server --config " + CommandText.quoted(session.options().config));
        }
        BrokerConfig.HostPort address =
                Isolation.advertised(config, config.listeners().get(0));
        List<String> connection = inChart
                ? List.of()
                : List.of("--bootstrap-server", address.port() == 0 ? "HOST:PORT" : address.toString());
        List<String> mirrors = metadata.topics().stream()
                .filter(TopicImage::mirrored)
                .map(TopicImage::mirror)
                .distinct()
                .limit(Texts.NAMES_MAX)
                .toList();
        if (!mirrors.isEmpty()) {
            print(metadata.frozen() ? "Then, to make the mirrored topics writable:" : "Then check it:");
        }
        for (String mirror : mirrors) {
            print("  " + CommandText.of(next(), new CommandContext(mirror, List.of(), connection)));
        }
        if (metadata.frozen()) {
            print("To end the freeze, and resume mirroring, retention and backups:");
            print("  " + CommandText.of("kagami bucket take-over", new CommandContext(null, List.of(), connection)));
        }
    }

    void dependsOn(String pin) {
        print("The cluster needs the bucket, where the pin " + pin
                + " keeps its records. After a take-over, it copies them and removes the pin.");
        print("If you discard the cluster instead, stop it, and then delete what it has in the bucket:");
        print("  kagami bucket delete " + CommandText.quoted(Points.heirOf(pin).orElseThrow()) + " --config "
                + CommandText.quoted(session.options().config));
    }

    private String next() {
        return metadata.frozen() ? "kagami mirrors failover NAME --topics all" : "kagami mirrors check NAME";
    }

    private List<String> topics(Predicate<TopicImage> which) {
        return metadata.topics().stream()
                .filter(which)
                .map(TopicImage::name)
                .filter(name -> !OwnTopics.contains(name))
                .toList();
    }

    private void note(String sentence, List<String> names) {
        if (!names.isEmpty()) {
            print("Note: " + sentence + ": " + Texts.named(names, name -> name));
        }
    }

    private void print(String line) {
        session.out().println(line);
    }
}
