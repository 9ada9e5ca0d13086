package io.kagami.broker.tools.bucket;

import io.kagami.broker.bucket.format.Point;
import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.bucket.format.PointState;
import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.bucket.round.LostCluster;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.config.BrokerConfig;
import io.kagami.broker.config.BrokerKey;
import io.kagami.broker.config.BucketConfig;
import io.kagami.broker.config.ClusterConfig;
import io.kagami.broker.config.MirrorSecurityConfig;
import io.kagami.broker.config.SecurityConfig;
import io.kagami.broker.metadata.MetadataRecovery;
import io.kagami.broker.metadata.core.BucketState;
import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.PointRecovery;
import io.kagami.broker.metadata.core.Registration;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.tools.command.StorageTool;
import io.kagami.mirror.Texts;
import io.kagami.mirror.credentials.MirrorCredentials;
import io.kagami.protocol.Printable;
import io.kagami.protocol.command.BucketOptions;
import io.kagami.protocol.command.Times;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.security.SecurityFault;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongFunction;

/** {@code kagami bucket recover}: turns a point into the directories of a new cluster of one node. In the bucket, it writes only its pins. */
final class RecoverBucket extends BucketOptions.Recover implements BucketCommand.Subcommand {
    @Override
    public int run(BucketSession session) throws IOException {
        if (session.options().config == null) {
            throw CommandRefused.usage("--config FILE is required; it describes the new node");
        }
        TopicChoice selection = new TopicChoice(topics);
        BrokerConfig config =
                BrokerConfig.load(Platform.current().path(session.options().config), session.options().overrides);
        Isolation.requireStandalone(config);
        try (NewNode node = new NewNode(config, session.disk())) {
            node.requireEmpty();
            // The library for the indexes loads while the first request builds the SDK's client.
            Platform.current().spawn("load-indexes", session.disk()::prepareToMap);
            PointChoice choice = PointChoice.of(
                    session,
                    at,
                    point -> selection.behind(point, readable(point)).isEmpty());
            recover(session, config, node, choice, selection);
        } catch (SecurityFault e) {
            throw new CommandRefused(e.getMessage());
        }
        return StorageTool.OK;
    }

    private void recover(
            BucketSession session, BrokerConfig config, NewNode node, PointChoice choice, TopicChoice selection)
            throws IOException {
        Point point = choice.point();
        Set<PartitionId> behind = selection.behind(point, readable(point));
        PointState opened = open(point, config);
        ClusterState state = opened.state();
        Isolation.requireApart(config, state, session.points().clusters());
        requireClosed(config.security(), point, state);
        String clusterId = Objects.requireNonNullElseGet(
                config.clusterId(), () -> Platform.current().randomUuid().toString());
        Map<String, String> defaults = OriginalDefaults.differing(point.settings(), state, config.topicDefaults());
        PointRecovery metadata = new PointRecovery(
                        state, point.key().timeMs(), selection.topics(state), clusterId, !takeOver)
                .withDefaults(defaults);

        requireComplete(choice, state, behind);
        reviewLosses(session, point, state, selection);
        RecoverReport report = new RecoverReport(session, config, metadata);
        try (LogRecovery logs = new LogRecovery(session, point, metadata, behind, acceptLoss)) {
            long bytes = logs.plan(!download && nodeReadsBucket(session, config));
            report.plan(bytes, logs.bytesInBucket(), opened.missing(), defaults);
            node.requireSpace(
                    bytes,
                    metadata.topics().stream().mapToInt(TopicImage::partitions).sum());
            if (dryRun) {
                session.out().println("Nothing has been changed. To recover, run the command again without --dry-run.");
                return;
            }
            String pin = node.claim();
            // All attempts share the end of the prefix, by which each finds the pins of the earlier ones.
            String prefix = BucketState.Target.newPrefix(clusterId, pin.hashCode());
            List<PointRecovery.Lost> losses;
            try {
                if (!pin(session, pin, point) && !logs.inherited().isEmpty()) {
                    session.err()
                            .println(
                                    "Warning: without a pin, no record can stay in the bucket, so all are downloaded. A pin needs the right to write below pins/.");
                    logs.plan(false);
                }
                if (keyFile != null) {
                    node.installKey(Platform.current().path(keyFile));
                }
                losses = logs.run(config, node);
                if (!logs.inherited().isEmpty()) {
                    pinInherited(session, prefix, point);
                }
            } finally {
                unpin(session, pin);
            }
            BucketState.Target target = new BucketState.Target(
                    session.config().url(),
                    prefix,
                    Platform.current().wallClock().millis(),
                    List.of());
            found(
                    config,
                    metadata,
                    losses,
                    index -> logs.inherited().isEmpty()
                            ? BucketState.NONE
                            : BucketState.inheriting(target, logs.inherited(), index));
            node.release();
            report.done(losses, inChart);
            if (!logs.inherited().isEmpty()) {
                report.dependsOn(Points.inheritedPinName(prefix));
            }
        }
    }

    private static void requireClosed(SecurityConfig node, Point point, ClusterState original) {
        boolean deniedByDefault = SecurityConfig.deniesByDefault(point.settings());
        if (node.authorizer().isEmpty()
                && (deniedByDefault
                        || original.security().acls().stream().findAny().isPresent())) {
            throw new CommandRefused("The original restricted access, but the server file has no authorizer, so every"
                    + " client could read and change every topic. " + node.remedy(true));
        } else if (deniedByDefault && !SecurityConfig.deniesByDefault(node.accessSettings())) {
            throw new CommandRefused("The original denied what no ACL allows, but every client could read and change"
                    + " a recovered topic without ACLs. Remove " + BrokerKey.ALLOW_IF_NO_ACL.key()
                    + " from the server file.");
        }
    }

    private static boolean nodeReadsBucket(BucketSession session, BrokerConfig config) {
        boolean reads = !session.options().versions && BucketConfig.of(config).equals(Optional.of(session.config()));
        if (!reads) {
            session.out()
                    .println("Note: All records are downloaded, because "
                            + (session.options().versions
                                    ? "a node reads no old versions."
                                    : "the server file does not have these bucket.* settings."));
        }
        return reads;
    }

    private static void pinInherited(BucketSession session, String prefix, Point point) throws BucketException {
        String name = Points.inheritedPinName(prefix);
        session.store()
                .delete(session.points().pins().stream()
                        .filter(pin -> pin.name().startsWith(Points.inheritedPinName(""))
                                && pin.name().endsWith(name.substring(name.lastIndexOf('.'))))
                        .map(Points.Pin::path)
                        .toList());
        session.points().pin(name, point);
    }

    private PointState open(Point point, BrokerConfig config) throws IOException {
        Path own = config.mirrorSecurity().keyFile();
        Path file = keyFile == null ? own : Platform.current().path(keyFile);
        if (keyFile != null && !Files.isRegularFile(file)) {
            throw new CommandRefused(
                    "--key-file names no file. It takes the path of a copy of the original's mirror.secrets.key.file.");
        } else if (keyFile != null && Files.exists(own) && !keysIn(own).containsAll(keysIn(file))) {
            throw new CommandRefused("The new node's key file " + own
                    + " differs from --key-file. Set mirror.secrets.key.file to another path.");
        }
        MirrorSecurityConfig keys =
                new MirrorSecurityConfig(file, List.of(), List.of(), List.of(), List.of(), List.of());
        PointState opened =
                PointState.open(point, Optional.of(keys.credentials(MirrorCredentials.Membership.SINGLE_NODE)));
        if (!opened.missing().isEmpty() && !withoutSecrets) {
            throw new CommandRefused("The key file " + file
                    + (Files.isReadable(file) ? " does not decrypt " : " is missing or unreadable, and is needed for ")
                    + Texts.some(opened.missing())
                    + ". Pass the original's mirror.secrets.key.file with --key-file, or recover with --without-secrets"
                    + " and set them again.");
        }
        return opened;
    }

    private static List<String> keysIn(Path file) throws IOException {
        return List.of(
                Files.readString(file, StandardCharsets.ISO_8859_1).strip().split("\\s+"));
    }

    /** A later release may have stored records that this one would misread. */
    private static ClusterState readable(Point point) {
        String remedy = "Recover it with the release that the original ran.";
        try {
            ClusterState state = PointState.withoutSecrets(point);
            if (state.brokers().metadataVersion() > Registration.VERSION) {
                throw new CommandRefused("A later release has stored the point. " + remedy);
            }
            return state;
        } catch (IllegalStateException e) {
            throw new CommandRefused("The point cannot be decoded (" + e.getMessage() + "). " + remedy);
        }
    }

    private void requireComplete(PointChoice choice, ClusterState state, Set<PartitionId> behind) {
        if (!behind.isEmpty() && !acceptLoss) {
            Point point = choice.point();
            throw new CommandRefused("The point is incomplete for "
                    + Texts.named(
                            behind,
                            id -> LogRecovery.nameOf(state, id) + " (from offset "
                                    + point.head(id).endOffset() + ", "
                                    + Printable.of(point.behind().get(id)) + ")")
                    + ".\nSelect other topics with --topics, or take what exists with --accept-loss."
                    + choice.lastComplete()
                            .map(key -> " The last complete point is "
                                    + Times.duration(point.key().timeMs() - key.timeMs()) + " older: --at "
                                    + Times.format(key.timeMs()))
                            .orElse(""));
        }
    }

    /** The newest point is the wrong one if its cluster had lost records that an earlier point has. */
    private void reviewLosses(BucketSession session, Point point, ClusterState state, TopicChoice selection)
            throws BucketException {
        boolean emptied = false;
        for (PointLosses.Loss loss : PointLosses.before(session, point, state)) {
            session.err().println((loss.lacking().isEmpty() ? "Note: " : "Warning: ") + loss.describe("This point"));
            emptied |= loss.lacking().keySet().stream().anyMatch(id -> selection.includes(state, id));
        }
        Optional<PointKey> lost = LostCluster.of(session.points(), state);
        if (lost.isPresent()) {
            session.err().println("Warning: this cluster " + BucketSession.lacksDataOf(lost.get()) + ".");
            emptied |= state.topics().keySet().stream().allMatch(OwnTopics::contains);
        }
        if (emptied && PointChoice.isNewest(at) && !acceptLoss) {
            throw new CommandRefused(
                    "The newest point is from after a loss. Choose the earlier one that is named above, or take this one with --accept-loss.");
        }
    }

    /** Without a pin, a collection can only make the download fail. So a bucket that takes no writes is no obstacle, and is not awaited. */
    private static boolean pin(BucketSession session, String name, Point point) throws BucketException {
        if (session.options().versions) {
            return false;
        }
        try {
            session.impatientPoints().pin(name, point);
            session.out().println("The pin " + name + " keeps the point until the download ends.");
            return true;
        } catch (BucketException e) {
            session.points().read(point.key());
            session.err()
                    .println("Warning: continuing without a pin, so the point must not expire during the download: "
                            + e.notice().text());
            return false;
        }
    }

    private static void unpin(BucketSession session, String name) {
        try {
            if (!session.options().versions
                    && !session.impatientPoints().pinsNamed(name).isEmpty()) {
                session.impatientPoints().unpin(name);
            }
        } catch (BucketException e) {
            session.err()
                    .println("Warning: the pin " + name + " may remain. Remove it with the pin command and --off: "
                            + e.getMessage());
        }
    }

    private static void found(
            BrokerConfig config,
            PointRecovery metadata,
            List<PointRecovery.Lost> losses,
            LongFunction<BucketState> bucket) {
        ClusterConfig node = config.cluster();
        MetadataRecovery.found(
                config.metadataDir(),
                config.nodeId(),
                node.controllerAddress(),
                metadata.point().index(),
                (index, directoryId) -> metadata.result(
                        index,
                        new Registration(
                                config.nodeId(),
                                directoryId,
                                true,
                                Map.of(),
                                node.rack(),
                                node.minIsr(),
                                node.uncleanElection(),
                                Registration.VERSION),
                        losses,
                        bucket.apply(index),
                        Platform.current().wallClock().millis()));
    }
}
