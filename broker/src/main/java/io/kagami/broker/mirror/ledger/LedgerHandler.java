package io.kagami.broker.mirror.ledger;

import io.kagami.broker.api.Handler;
import io.kagami.broker.cluster.Cluster;
import io.kagami.broker.core.mirror.IncidentEntries;
import io.kagami.broker.core.security.Access;
import io.kagami.broker.net.Session;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.Causes;
import io.kagami.protocol.MirrorMessages.ReadMirrorLedgerRequest;
import io.kagami.protocol.MirrorMessages.ReadMirrorLedgerResponse;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.PrivateMessage;
import io.kagami.protocol.PrivateMessages;
import io.kagami.protocol.Request;
import io.kagami.protocol.acl.AclResource;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * ReadMirrorLedger 0: one bounded piece of the ledger an answer. A mirror that was deleted keeps its entries, so a name that is not known is
 * no error.
 */
public final class LedgerHandler implements Handler {
    private static final Logger LOG = LoggerFactory.getLogger(LedgerHandler.class);

    private final Cluster cluster;
    private final LedgerStore ledger;

    public LedgerHandler(Cluster cluster, LedgerStore ledger) {
        this.cluster = cluster;
        this.ledger = ledger;
    }

    @Override
    public CompletionStage<ApiMessage> handle(Request request, Session session) {
        ReadMirrorLedgerRequest asked = (ReadMirrorLedgerRequest) ((PrivateMessage) request.body()).body();
        return answer(asked, session.access())
                .thenApply(body -> PrivateMessages.response(PrivateApi.READ_MIRROR_LEDGER, body));
    }

    private CompletionStage<ReadMirrorLedgerResponse> answer(ReadMirrorLedgerRequest asked, Access access) {
        if (asked.fromOffset() < 0) {
            return CompletableFuture.completedFuture(new ReadMirrorLedgerResponse(
                    Errors.INVALID_REQUEST.code(),
                    "The offset must not be negative: " + asked.fromOffset(),
                    List.of(),
                    -1));
        }
        Set<String> topics = new HashSet<>(asked.topics());
        if (!asked.receipts() && asked.fromOffset() >= IncidentEntries.FIRST_OFFSET) {
            IncidentEntries.Page page = IncidentEntries.page(cluster.image().incidents(), asked.fromOffset());
            return CompletableFuture.completedFuture(new ReadMirrorLedgerResponse(
                    (short) 0,
                    null,
                    page.entries().stream()
                            .filter(entry -> shows(entry, asked.mirror(), access)
                                    && (topics.isEmpty()
                                            || topics.contains(entry.at().topic())))
                            .map(IncidentEntries.Entry::json)
                            .toList(),
                    page.nextOffset()));
        }
        boolean incidentsFollow =
                !asked.receipts() && !cluster.image().incidents().all().isEmpty();
        return ledger.read(asked.fromOffset(), asked.receipts())
                .thenApply(page -> new ReadMirrorLedgerResponse(
                        (short) 0,
                        null,
                        page.lines().stream()
                                .filter(line -> (asked.mirror() == null
                                                || asked.mirror().equals(line.mirror()))
                                        && access.allows(
                                                AclOperation.DESCRIBE, AclResource.CLUSTER_MIRROR, line.mirror())
                                        && (topics.isEmpty() || topics.contains(line.topic())))
                                .map(LedgerCalls.Line::text)
                                .toList(),
                        page.nextOffset() < 0 && incidentsFollow ? IncidentEntries.FIRST_OFFSET : page.nextOffset()))
                .exceptionally(failure -> unreadable(Causes.of(failure)));
    }

    /** An entry about the cluster or an internal topic belongs to the ledger of every existing mirror. */
    private boolean shows(IncidentEntries.Entry entry, String mirrorOrNull, Access access) {
        Predicate<String> visible = mirror -> (mirrorOrNull == null || mirrorOrNull.equals(mirror))
                && access.allows(AclOperation.DESCRIBE, AclResource.CLUSTER_MIRROR, mirror);
        if (!entry.at().mirror().isEmpty()) {
            return visible.test(entry.at().mirror());
        }
        return (mirrorOrNull == null && access.allowsOnCluster(AclOperation.DESCRIBE))
                || (entry.shared()
                        && cluster.image().mirrors().keySet().stream().anyMatch(visible));
    }

    private ReadMirrorLedgerResponse unreadable(Throwable cause) {
        if (!(cause instanceof Refused)) {
            LOG.atWarn().addKeyValue("node", cluster.nodeId()).setCause(cause).log("The ledger cannot be read");
        }
        short code = cause instanceof Refused refused ? refused.errorCode() : Errors.KAFKA_STORAGE_ERROR.code();
        return new ReadMirrorLedgerResponse(code, "The ledger cannot be read: " + cause.getMessage(), List.of(), -1);
    }
}
