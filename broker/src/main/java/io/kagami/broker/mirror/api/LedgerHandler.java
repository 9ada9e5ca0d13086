package io.kagami.broker.mirror.api;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.CurrentImage;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.mirror.core.IncidentEntries;
import io.kagami.broker.mirror.core.LedgerIds;
import io.kagami.broker.mirror.ledger.LedgerCalls;
import io.kagami.broker.mirror.ledger.LedgerStore;
import io.kagami.broker.network.Access;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.Causes;
import io.kagami.protocol.MirrorMessages.AcknowledgeMirrorLedgerRequest;
import io.kagami.protocol.MirrorMessages.AcknowledgeMirrorLedgerResponse;
import io.kagami.protocol.MirrorMessages.ReadMirrorLedgerRequest;
import io.kagami.protocol.MirrorMessages.ReadMirrorLedgerResponse;
import io.kagami.protocol.acl.AclResource;
import io.kagami.protocol.platform.Tasks;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * ReadMirrorLedger, with one bounded page per response, and AcknowledgeMirrorLedger. A mirror that was deleted keeps its entries, so a name that is not known is
 * no error.
 */
public final class LedgerHandler {
    private static final Logger LOG = LoggerFactory.getLogger(LedgerHandler.class);

    /** Covers a controller election. Without a quorum, the ledger must stay readable. */
    private static final long BARRIER_MS = 5_000;

    private final Cluster cluster;
    private final CurrentImage currentImage;
    private final LedgerStore ledger;

    public LedgerHandler(Cluster cluster, LedgerStore ledger) {
        this.cluster = cluster;
        this.currentImage = new CurrentImage(cluster);
        this.ledger = ledger;
    }

    CompletionStage<ReadMirrorLedgerResponse> read(ReadMirrorLedgerRequest request, Access access) {
        if (request.fromOffset() < 0) {
            throw new Refused(
                    Errors.INVALID_REQUEST.code(), "The offset must not be negative: " + request.fromOffset());
        }
        if (request.fromOffset() > 0) {
            return readPage(request, access);
        }
        return catchUp().thenCompose(current -> readPage(request, access)
                .thenApply(page -> new ReadMirrorLedgerResponse(
                        page.errorCode(),
                        page.errorMessage(),
                        page.texts(),
                        page.nextOffset(),
                        page.states(),
                        !current)));
    }

    /** A node that was paused or isolated can still take itself for the ledger's leader. Completes with whether its metadata is current. */
    private CompletionStage<Boolean> catchUp() {
        CompletableFuture<Boolean> current =
                currentImage.get().handle((image, failure) -> failure == null).toCompletableFuture();
        return Tasks.completeOnTimeout(current, false, BARRIER_MS);
    }

    private CompletionStage<ReadMirrorLedgerResponse> readPage(ReadMirrorLedgerRequest request, Access access) {
        Set<String> topics = new HashSet<>(request.topics());
        if (!request.receipts() && request.fromOffset() >= IncidentEntries.FIRST_OFFSET) {
            boolean backedUp = cluster.image().bucket().isActive();
            IncidentEntries.Page page = IncidentEntries.page(cluster.image().incidents(), request.fromOffset());
            List<IncidentEntries.Entry> shown = page.entries().stream()
                    .filter(entry -> shows(entry.at().mirror(), entry.shared(), request.mirror(), access)
                            && (topics.isEmpty() || topics.contains(entry.at().topic())))
                    .toList();
            return respond(
                    shown.stream().map(entry -> entry.json(backedUp)).toList(),
                    shown.stream().map(IncidentEntries.Entry::id).toList(),
                    page.nextOffset());
        }
        boolean incidentsFollow =
                !request.receipts() && !cluster.image().incidents().all().isEmpty();
        return ledger.read(request.fromOffset(), request.receipts())
                .thenCompose(page -> {
                    List<String> texts = page.lines().stream()
                            .filter(line ->
                                    shows(line.mirror(), OwnTopics.contains(line.topic()), request.mirror(), access)
                                            && (topics.isEmpty() || topics.contains(line.topic())))
                            .map(LedgerCalls.Line::text)
                            .toList();
                    return respond(
                            texts,
                            request.receipts()
                                    ? List.of()
                                    : texts.stream().map(LedgerIds::hash).toList(),
                            page.nextOffset() < 0 && incidentsFollow
                                    ? IncidentEntries.FIRST_OFFSET
                                    : page.nextOffset());
                })
                .exceptionally(failure -> unreadable(Causes.of(failure)));
    }

    private CompletionStage<ReadMirrorLedgerResponse> respond(List<String> texts, List<Uuid> ids, long nextOffset) {
        return ledger.states(ids)
                .thenApply(states -> new ReadMirrorLedgerResponse((short) 0, null, texts, nextOffset, states));
    }

    CompletionStage<AcknowledgeMirrorLedgerResponse> acknowledge(AcknowledgeMirrorLedgerRequest request) {
        if (request.entryIds().size() > AcknowledgeMirrorLedgerRequest.ENTRIES_MAX) {
            throw new Refused(
                    Errors.INVALID_REQUEST.code(),
                    "The request names more than " + AcknowledgeMirrorLedgerRequest.ENTRIES_MAX
                            + " entries. Split it into several.");
        }
        return ledger.acknowledge(request.mirror(), request.entryIds())
                .thenApply(changed -> new AcknowledgeMirrorLedgerResponse((short) 0, null, changed));
    }

    /** An entry about the cluster or an internal topic belongs to the ledger of every existing mirror. */
    private boolean shows(String owner, boolean shared, String mirrorOrNull, Access access) {
        Predicate<String> visible = mirror -> (mirrorOrNull == null || mirrorOrNull.equals(mirror))
                && access.allows(AclOperation.DESCRIBE, AclResource.CLUSTER_MIRROR, mirror);
        if (!owner.isEmpty()) {
            return visible.test(owner);
        }
        return (mirrorOrNull == null && access.allowsOnCluster(AclOperation.DESCRIBE))
                || (shared && cluster.image().mirrors().keySet().stream().anyMatch(visible));
    }

    private ReadMirrorLedgerResponse unreadable(Throwable cause) {
        if (!(cause instanceof Refused)) {
            LOG.atWarn().addKeyValue("node", cluster.nodeId()).setCause(cause).log("The ledger cannot be read");
        }
        short code = cause instanceof Refused refused ? refused.errorCode() : Errors.KAFKA_STORAGE_ERROR.code();
        return new ReadMirrorLedgerResponse(code, "The ledger cannot be read: " + cause.getMessage(), List.of(), -1);
    }
}
