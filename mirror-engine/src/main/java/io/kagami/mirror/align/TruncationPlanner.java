package io.kagami.mirror.align;

import io.kagami.log.StorageFault;
import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Failure;
import io.kagami.mirror.core.LedgerEntry;
import io.kagami.mirror.core.LedgerEntry.Kind;
import io.kagami.mirror.core.Lifecycle;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.status.RetentionCheck;
import io.kagami.protocol.Causes;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What of the local log has to go, and what the ledger says of it, for each of the reasons that there are. {@link LogTruncator} does it, after a
 * last look of {@link TruncationGuard}. What follows runs only while {@code current}; when it does not work out the partition fails. Loop only.
 */
final class TruncationPlanner {
    private static final Logger LOG = LoggerFactory.getLogger(TruncationPlanner.class);

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final LogTruncator truncator;
    private final TruncationGuard guard;
    private final RetentionCheck retention;

    TruncationPlanner(
            MirrorContext mirror,
            SourceCluster source,
            LogTruncator truncator,
            TruncationGuard guard,
            RetentionCheck retention) {
        this.mirror = mirror;
        this.source = source;
        this.truncator = truncator;
        this.guard = guard;
        this.retention = retention;
    }

    /**
     * What the source does not have.
     *
     * @param cut where the log ends afterwards
     * @param all whether replicas that are out of sync are awaited as well
     */
    void uncommon(
            PartitionAlignment part,
            BooleanSupplier current,
            Position at,
            long cut,
            Kind kind,
            boolean all,
            Runnable then) {
        int epoch = source.leader(part.id().topic(), part.id().partition()).epoch();
        String why = kind == Kind.TRUNCATED
                ? "truncated to the last offset in common with the source, which was in leader epoch " + epoch
                : "truncated to the last offset in common with the source, to resume mirroring";
        long mark = upTo(kind == Kind.TRUNCATED ? epoch : command(part), at.endOffset());
        run(part, current, new LogTruncator.Plan(kind, cut, -1, cut, at.endOffset() - 1, mark, cut, why, all), then);
    }

    /** Everything: the log begins anew where the source's begins. */
    void all(PartitionAlignment part, BooleanSupplier current, Position at, Runnable then) {
        // what the source deleted before it was copied is missing as well
        long missing = Math.max(at.endOffset(), part.fetch().sourceStart());
        LogTruncator.Plan plan = new LogTruncator.Plan(
                Kind.FAILBACK_CUT,
                at.startOffset(),
                part.fetch().sourceStart(),
                at.startOffset(),
                missing - 1,
                upTo(command(part), missing),
                part.fetch().sourceStart(),
                "truncated the whole log to mirror it again from the source",
                false);
        run(part, current, plan, () -> {
            part.fetch().onLogEmptied();
            then.run();
        });
    }

    /**
     * A mark of the ledger for what is lost before {@code end}: a leader that is none any more may have sent the same again, and more, and the
     * source may have deleted more by the time that a step is run again. That is another loss.
     */
    private static long upTo(long mark, long end) {
        return mark ^ Long.rotateLeft(end, Integer.SIZE);
    }

    /** Index of the record that the topic is mirrored by: what is cut at the same offset after another stop and start is another loss. */
    private long command(PartitionAlignment part) {
        return mirror.cluster()
                .topic(part.id().topic())
                .map(LocalTopic::desiredIndex)
                .orElse(0L);
    }

    /** The source deleted what comes next: the log begins anew where the source's begins now, or the partition fails, by policy or to keep its records. */
    void gap(
            PartitionAlignment part,
            BooleanSupplier current,
            Position at,
            long firstMissing,
            long sourceStart,
            Runnable then) {
        String text = "the source deleted offsets " + firstMissing + " to " + (sourceStart - 1)
                + " before they were mirrored";
        if (mirror.config().haltOnRetentionGap()) {
            halt(part, current, firstMissing, sourceStart, text + "; retention.gap.policy is halt", howToGoOn());
            return;
        }
        Runnable restart = () -> restart(part, current, at, firstMissing, sourceStart, text, then);
        if (at.startOffset() == at.endOffset() || mayTruncate(part)) {
            restart.run();
            return;
        }
        part.owner().note(text + "; waiting for the source's topic configs before destination records are deleted");
        retention.check(part.id().topic(), current, verdict -> {
            if (!current.getAsBoolean()) {
                return;
            }
            part.owner().note(null);
            switch (verdict) {
                case DELETE -> restart.run();
                case UNKNOWN -> gap(part, current, at, firstMissing, sourceStart, then);
                case HELD, OWN_RETENTION ->
                    halt(part, current, firstMissing, sourceStart, text + kept(at, verdict), howToTruncate(part));
            }
        });
    }

    private boolean mayTruncate(PartitionAlignment part) {
        return Lifecycle.onCommand(part.owner().state())
                && mirror.cluster()
                        .topic(part.id().topic())
                        .filter(topic -> topic.permits().contains(Permit.TRUNCATE_LOCAL))
                        .isPresent();
    }

    private static String kept(Position at, RetentionCheck.Verdict verdict) {
        return "; continuing would delete " + (at.endOffset() - at.startOffset()) + " destination offsets, ["
                + at.startOffset() + ", " + at.endOffset() + "), which are kept because "
                + (verdict == RetentionCheck.Verdict.HELD
                        ? "a retention change is held"
                        : "the destination topic has its own retention");
    }

    private String howToTruncate(PartitionAlignment part) {
        return ". To delete them and continue at the source's log start offset, run kagami mirrors --recover --mirror "
                + mirror.name() + " --topics " + part.id().topic() + " --truncate-local";
    }

    private void restart(
            PartitionAlignment part,
            BooleanSupplier current,
            Position at,
            long firstMissing,
            long sourceStart,
            String text,
            Runnable then) {
        LOG.atWarn()
                .addKeyValue("mirror", mirror.name())
                .addKeyValue("topic", part.id().topic())
                .addKeyValue("partition", part.id().partition())
                .addKeyValue("firstMissing", firstMissing)
                .addKeyValue("sourceStart", sourceStart)
                .log("Retention gap: the destination log restarts at the source log start offset");
        part.onRetentionGap(text);
        // the start is the mark: asked again after a crash, the source may have deleted more
        LogTruncator.Plan plan = new LogTruncator.Plan(
                Kind.RETENTION_GAP,
                at.startOffset(),
                sourceStart,
                firstMissing,
                sourceStart - 1,
                sourceStart,
                -1,
                text + "; the destination log was emptied and restarts at the source log start offset",
                false);
        run(part, current, plan, () -> {
            mirror.meters().retentionGap(sourceStart - firstMissing);
            then.run();
        });
    }

    /** The loss is as real as if the mirror went on. */
    private void halt(
            PartitionAlignment part,
            BooleanSupplier current,
            long firstMissing,
            long sourceStart,
            String text,
            String remedy) {
        LedgerEntry entry = new LedgerEntry(
                mirror.executor().nowMs(),
                mirror.name(),
                part.id().topic(),
                part.id().topicId(),
                part.id().partition(),
                Kind.RETENTION_GAP,
                firstMissing,
                sourceStart - 1,
                ~sourceStart, // another one than that of going on, which says where the bytes are
                -1,
                text + "; nothing was truncated on the destination",
                null);
        mirror.onLoop(
                mirror.ledger().add(entry),
                written -> {
                    if (current.getAsBoolean()) {
                        part.owner().failed(Failure.permanent(text + remedy));
                    }
                },
                failure -> {
                    if (current.getAsBoolean()) {
                        String why = text + "; the ledger cannot be written: " + Texts.reason(failure);
                        part.owner().failed(Failure.realign(why));
                    }
                });
    }

    private String howToGoOn() {
        return ". To continue at the source's log start offset, run kagami configs "
                + "--alter --entity-type cluster-mirrors --entity-name " + mirror.name()
                + " --add-config retention.gap.policy=continue and then recover the topic";
    }

    private void run(PartitionAlignment part, BooleanSupplier current, LogTruncator.Plan plan, Runnable then) {
        Consumer<Throwable> broken = failure -> {
            String text = "removing destination records failed: " + Texts.reason(failure);
            boolean storage = Causes.of(failure) instanceof StorageFault;
            part.owner().failed(storage ? Failure.storage(text) : Failure.realign(text));
        };
        guard.look(part, current, () -> truncator.run(part, plan, current, then, broken), why -> part.owner()
                .failed(why));
    }
}
