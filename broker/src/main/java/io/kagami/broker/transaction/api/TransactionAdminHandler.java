package io.kagami.broker.transaction.api;

import io.kagami.broker.network.Access;
import io.kagami.broker.network.Session;
import io.kagami.broker.network.UnexpectedErrors;
import io.kagami.broker.network.api.CoordinatorResponses;
import io.kagami.broker.network.api.PatternLoop;
import io.kagami.broker.network.api.Repeats;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.Partitions;
import io.kagami.broker.transaction.Marker;
import io.kagami.broker.transaction.TxnCoordinator;
import io.kagami.broker.transaction.core.Txn;
import io.kagami.broker.transaction.core.TxnPhase;
import io.kagami.log.core.ProducerEntry;
import io.kagami.mirror.core.BoundedRegex;
import io.kagami.protocol.Causes;
import io.kagami.protocol.Printable;
import io.kagami.protocol.Request;
import io.kagami.protocol.acl.AclResource;
import io.kagami.protocol.platform.Tasks;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeProducersRequestData.TopicRequest;
import org.apache.kafka.common.message.DescribeProducersResponseData;
import org.apache.kafka.common.message.DescribeProducersResponseData.PartitionResponse;
import org.apache.kafka.common.message.DescribeProducersResponseData.ProducerState;
import org.apache.kafka.common.message.DescribeProducersResponseData.TopicResponse;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData.TopicData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarker;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarkerTopic;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData.WritableTxnMarkerPartitionResult;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData.WritableTxnMarkerResult;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData.WritableTxnMarkerTopicResult;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** DescribeTransactions 0, ListTransactions 0-2, DescribeProducers 0, WriteTxnMarkers 1-2: what {@code kafka-transactions} and other coordinators ask. */
public final class TransactionAdminHandler {
    private final TxnCoordinator transactions;
    private final Partitions partitions;
    private final PatternLoop patterns;
    private final InstantSource clock;

    public TransactionAdminHandler(
            TxnCoordinator transactions, Partitions partitions, PatternLoop patterns, InstantSource clock) {
        this.patterns = patterns;
        this.transactions = transactions;
        this.partitions = partitions;
        this.clock = clock;
    }

    public CompletionStage<ApiMessage> describe(Request request, Session session) {
        DescribeTransactionsRequestData body = (DescribeTransactionsRequestData) request.body();
        List<CompletableFuture<DescribeTransactionsResponseData.TransactionState>> rows =
                Repeats.limit(body.transactionalIds()).stream()
                        .map(id -> transactions
                                .find(id)
                                .handle((found, failure) -> failure == null
                                        ? described(id, found)
                                        : new DescribeTransactionsResponseData.TransactionState()
                                                .setTransactionalId(id)
                                                .setErrorCode(CoordinatorResponses.errorOf(failure)
                                                        .code()))
                                .toCompletableFuture())
                        .toList();
        return Tasks.all(rows).thenApply(all -> new DescribeTransactionsResponseData().setTransactionStates(all));
    }

    private static DescribeTransactionsResponseData.TransactionState described(String id, Optional<Txn> found) {
        DescribeTransactionsResponseData.TransactionState row =
                new DescribeTransactionsResponseData.TransactionState().setTransactionalId(id);
        if (id.isEmpty() || found.isEmpty()) {
            return row.setErrorCode((id.isEmpty() ? Errors.INVALID_REQUEST : Errors.TRANSACTIONAL_ID_NOT_FOUND).code());
        }
        Txn txn = found.get();
        for (TopicPartition at : txn.partitions()) {
            TopicData topic = row.topics().find(at.topic());
            if (topic == null) {
                topic = new TopicData().setTopic(at.topic());
                row.topics().add(topic);
            }
            topic.partitions().add(at.partition());
        }
        return row.setProducerId(txn.producerId())
                .setProducerEpoch(txn.epoch())
                .setTransactionState(txn.phase().kafkaName())
                .setTransactionTimeoutMs(txn.timeoutMs())
                .setTransactionStartTimeMs(txn.startMs());
    }

    public CompletionStage<ApiMessage> list(Request request, Session session) {
        ListTransactionsRequestData body = (ListTransactionsRequestData) request.body();
        String pattern = body.transactionalIdPattern();
        List<String> unknown = body.stateFilters().stream()
                .filter(name -> TxnPhase.named(name).isEmpty())
                .toList();
        Predicate<Txn> wanted = filter(body, clock.millis());
        return Tasks.all(transactions.all().stream()
                        .map(host -> host.read(Txn[].class, shard -> shard.all().stream()
                                        .filter(wanted)
                                        .toArray(Txn[]::new))
                                .toCompletableFuture())
                        .toList())
                .thenApply(parts -> parts.stream().flatMap(Stream::of).toList())
                .thenCompose(all -> pattern == null || pattern.isEmpty()
                        ? CompletableFuture.completedFuture(all)
                        : matching(all, pattern, session))
                .handle((found, failure) ->
                        failure == null ? listed(found).setUnknownStateFilters(unknown) : notListed(failure));
    }

    /** IDs that the user may not see are left out first, so that they cannot exhaust the budget. */
    private CompletionStage<List<Txn>> matching(List<Txn> all, String pattern, Session session) {
        return patterns.submit(session, PatternLoop.WAIT_MS, budget -> {
            BoundedRegex regex = BoundedRegex.compile(pattern, false);
            Access access = session.access();
            return all.stream()
                    .filter(txn -> access.allows(AclOperation.DESCRIBE, AclResource.TRANSACTIONAL_ID, txn.id())
                            && budget.matches(regex, txn.id()))
                    .toList();
        });
    }

    private static ListTransactionsResponseData listed(List<Txn> found) {
        return new ListTransactionsResponseData()
                .setTransactionStates(found.stream()
                        .map(txn -> new ListTransactionsResponseData.TransactionState()
                                .setTransactionalId(txn.id())
                                .setProducerId(txn.producerId())
                                .setTransactionState(txn.phase().kafkaName()))
                        .toList());
    }

    private static ListTransactionsResponseData notListed(Throwable failure) {
        Errors error = Causes.of(failure) instanceof BoundedRegex.Invalid
                ? Errors.INVALID_REGULAR_EXPRESSION
                : CoordinatorResponses.forListing(CoordinatorResponses.errorOf(failure));
        return new ListTransactionsResponseData().setErrorCode(error.code());
    }

    private static Predicate<Txn> filter(ListTransactionsRequestData body, long now) {
        Set<String> states = new HashSet<>(body.stateFilters());
        Set<Long> producers = new HashSet<>(body.producerIdFilters());
        // As in Kafka, an ended transaction has a duration too, and one that has never begun counts from 1970.
        return txn -> (body.durationFilter() < 0 || now - txn.startMs() > body.durationFilter())
                && (states.isEmpty() || states.contains(txn.phase().kafkaName()))
                && (producers.isEmpty() || producers.contains(txn.producerId()));
    }

    public CompletionStage<ApiMessage> producers(Request request, Session session) {
        DescribeProducersRequestData body = (DescribeProducersRequestData) request.body();
        DescribeProducersResponseData reply = new DescribeProducersResponseData();
        List<CompletableFuture<PartitionResponse>> all = new ArrayList<>();
        Repeats repeats = new Repeats();
        for (TopicRequest topic : body.topics()) {
            TopicResponse row = new TopicResponse().setName(topic.name());
            reply.topics().add(row);
            Optional<String> invalid = whyInvalid(topic.name());
            for (int number : repeats.limit(topic.name(), topic.partitionIndexes(), each -> each)) {
                PartitionResponse answer = new PartitionResponse().setPartitionIndex(number);
                row.partitions().add(answer);
                if (invalid.isPresent()) {
                    answer.setErrorCode(Errors.INVALID_TOPIC_EXCEPTION.code()).setErrorMessage(invalid.get());
                } else {
                    all.add(producersOf(topic.name(), answer).toCompletableFuture());
                }
            }
        }
        return Tasks.all(all).thenApply(done -> reply);
    }

    /** The message quotes the name and is repeated for each partition, so it is shortened. */
    private static Optional<String> whyInvalid(String topic) {
        try {
            Topic.validate(topic);
            return Optional.empty();
        } catch (InvalidTopicException e) {
            return Optional.of(Printable.shorten(e.getMessage()));
        }
    }

    private CompletionStage<PartitionResponse> producersOf(String topic, PartitionResponse answer) {
        Optional<Partition> partition = partitions.get(topic, answer.partitionIndex());
        if (partition.isEmpty()) {
            Errors error = partitions.absence(topic, answer.partitionIndex());
            boolean topicKnown = partitions.image().topics().containsKey(topic);
            return CompletableFuture.completedFuture(
                    answer.setErrorCode(error.code()).setErrorMessage(topicKnown ? null : error.message()));
        }
        return partition.get().producers().handle((found, failure) -> {
            if (failure != null) {
                return answer.setErrorCode(Errors.KAFKA_STORAGE_ERROR.code()).setErrorMessage(failure.getMessage());
            }
            for (ProducerEntry each : found) {
                answer.activeProducers()
                        .add(new ProducerState()
                                .setProducerId(each.producerId())
                                .setProducerEpoch(each.epoch())
                                .setLastSequence(each.lastSequence())
                                .setLastTimestamp(each.lastTimestampMs())
                                .setCoordinatorEpoch(each.coordinatorEpoch())
                                .setCurrentTxnStartOffset(each.firstOffset()));
            }
            return answer;
        });
    }

    public CompletionStage<ApiMessage> writeMarkers(Request request, Session session) {
        WriteTxnMarkersRequestData body = (WriteTxnMarkersRequestData) request.body();
        if (body.markers().stream().anyMatch(marker -> marker.producerId() < 0 || marker.producerEpoch() < 0)) {
            // no batch can say that; Admin#abortTransaction asks for it with an epoch that was never set
            return CompletableFuture.completedFuture(UnexpectedErrors.answer(request));
        }
        WriteTxnMarkersResponseData reply = new WriteTxnMarkersResponseData();
        List<CompletableFuture<Errors>> all = new ArrayList<>();
        for (WritableTxnMarker marker : body.markers()) {
            WritableTxnMarkerResult result = new WritableTxnMarkerResult().setProducerId(marker.producerId());
            reply.markers().add(result);
            Marker control = new Marker(
                    marker.producerId(),
                    marker.producerEpoch(),
                    marker.transactionResult(),
                    marker.coordinatorEpoch(),
                    marker.transactionVersion());
            for (WritableTxnMarkerTopic topic : marker.topics()) {
                WritableTxnMarkerTopicResult row = new WritableTxnMarkerTopicResult().setName(topic.name());
                result.topics().add(row);
                for (int number : topic.partitionIndexes()) {
                    WritableTxnMarkerPartitionResult answer =
                            new WritableTxnMarkerPartitionResult().setPartitionIndex(number);
                    row.partitions().add(answer);
                    all.add(transactions
                            .mark(control, new TopicPartition(topic.name(), number))
                            .thenApply(error -> {
                                answer.setErrorCode(error.code());
                                return error;
                            })
                            .toCompletableFuture());
                }
            }
        }
        return Tasks.all(all).thenApply(done -> reply);
    }
}
