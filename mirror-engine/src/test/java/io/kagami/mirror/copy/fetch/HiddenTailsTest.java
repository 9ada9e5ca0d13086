package io.kagami.mirror.copy.fetch;

import static io.kagami.mirror.MirrorFixture.PARTITION;
import static io.kagami.mirror.MirrorFixture.TOPIC_ID;
import static io.kagami.mirror.Ports.port;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.core.BatchWalker.Walk;
import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.StubSource;
import io.kagami.mirror.TemporaryLog;
import io.kagami.mirror.core.ByteRate;
import io.kagami.mirror.core.copy.FetchSession.Slot;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.protocol.client.Connection;
import io.kagami.protocol.records.RecordBatches;
import io.kagami.protocol.records.Reframing;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The copy ends at offset 5, and its fetch session returns nothing. */
class HiddenTailsTest {
    private final MirrorFixture fixture = new MirrorFixture();
    private final List<Long> appended = new ArrayList<>();
    private final SourceFetcher.Listener listener = port(
            SourceFetcher.Listener.class,
            Map.of(
                    "onPartition", arguments -> Stages.after(this::measure),
                    "onBatches", arguments -> appended.add(((Walk) arguments[4]).nextOffset())));
    private final SourceCluster source = fixture.sourceWith(Map.of("connect", any -> completedFuture(connection())));
    private final PartitionFetch part = new PartitionFetch(
            fixture.mirror, source, PARTITION, TOPIC_ID, port(PartitionOwner.class, "fetchChanged", any -> null));
    private final FlightBudget budget = new FlightBudget(1 << 20, ByteRate.UNLIMITED);
    private final SourceFetcher fetcher =
            new SourceFetcher(fixture.mirror, source, 1, new FetchThrottle(fixture.mirror, budget), budget, listener);
    private Runnable onRead = () -> {};
    private ByteBuffer hidden =
            Reframing.empty(RecordBatches.of(TemporaryLog.batch(5, 0).build()).getFirst(), 5, 5);

    private Connection connection() {
        Connection stub = fixture.client.connect(1).join();
        return port(
                Connection.class,
                Map.of(
                        "node", any -> stub.node(),
                        "version",
                                arguments -> arguments[0].equals(ApiKeys.FETCH.id)
                                        ? OptionalInt.of(13)
                                        : stub.version((Short) arguments[0]),
                        "send",
                                arguments -> fixture.mirror
                                        .flow()
                                        .delay(50)
                                        .thenCompose(later -> stub.send((ApiMessage) arguments[0])),
                        "open", any -> true,
                        "closed", any -> new CompletableFuture<>(),
                        "close", any -> null));
    }

    private ApiMessage fetch(FetchRequestData request) {
        FetchResponseData.PartitionData data = new FetchResponseData.PartitionData();
        if (request.isolationLevel() == 1) {
            onRead.run();
            data = StubSource.records(hidden);
        }
        return new FetchResponseData()
                .setResponses(List.of(new FetchResponseData.FetchableTopicResponse()
                        .setTopicId(TOPIC_ID)
                        .setPartitions(List.of(data))));
    }

    private void measure() {
        part.onHighWatermark(fetcher, 6);
    }

    private void fetchFrom(long offset) {
        part.assignment().assign(fetcher);
        fetcher.add(part, new Slot(offset, -1, 0, 1 << 20));
    }

    @ParameterizedTest
    @CsvSource({
        "none, 6, true",
        "none, 5, false",
        "record, 6, false",
        "write, 6, false",
        "append, 6, false",
        "detach, 6, false"
    })
    void anEmptyBatchIsAppendedOnlyWhereTheIdleLogStillEnds(String event, long stableOffset, boolean appends) {
        switch (event) {
            case "record" -> hidden = TemporaryLog.batch(5, 0).build();
            case "write" -> onRead = part::beginWrite;
            case "append" -> onRead = () -> fetchFrom(6);
            case "detach" ->
                onRead = () -> {
                    part.assignment().unassign();
                    fetchFrom(5);
                    measure();
                };
            default -> assertThat(event).isEqualTo("none");
        }
        fixture.client.on(MetadataRequestData.class, request -> new MetadataResponseData().setClusterId("source"));
        fixture.local.put("position", any -> Optional.empty());
        fixture.local.put("sourceEnd", any -> null);
        fixture.client.on(FetchRequestData.class, this::fetch);
        fetchFrom(5);

        new HiddenTails(fixture.mirror, source, listener).onStableOffset(part, 5, stableOffset);
        fixture.loop.run(3_000);

        assertThat(appended).isEqualTo(appends ? List.of(6L) : List.of());
    }
}
