package io.kagami.cli.salvage;

import io.kagami.protocol.MirrorMessages.DescribeKeptRangesRequest;
import io.kagami.protocol.MirrorMessages.DescribeKeptRangesResponse;
import io.kagami.protocol.MirrorMessages.ReadKeptRangeRequest;
import io.kagami.protocol.MirrorMessages.ReadKeptRangeResponse;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.MalformedRecords;
import io.kagami.protocol.records.RecordBatches;
import io.kagami.protocol.status.KeptId;
import io.kagami.protocol.status.ListedRange;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** Lists and reads the kept ranges of a cluster through any of its brokers. It sees those whose topics the user may read. */
record KeptRanges(Wire wire) {
    /** A broker waits up to a minute for a range's leader. */
    static final Duration REQUEST_TIME = Duration.ofSeconds(90);

    /** By partition, and then the oldest first. */
    List<ListedRange> all() {
        return describe(List.of()).stream()
                .sorted(Comparator.comparing(ListedRange::topic)
                        .thenComparingInt(ListedRange::partition)
                        .thenComparingLong(ListedRange::begunAtMs)
                        .thenComparingLong(ListedRange::fromOffset))
                .toList();
    }

    private List<ListedRange> describe(List<String> names) {
        DescribeKeptRangesResponse response = wire.mirrors(
                PrivateApi.DESCRIBE_KEPT_RANGES,
                new DescribeKeptRangesRequest(names),
                DescribeKeptRangesResponse.class);
        wire.check(response.errorCode(), response.errorMessage(), "Cannot list the kept ranges");
        return response.ranges();
    }

    /** @throws Refused unless the cluster has records of each ID */
    List<RangeBatches> open(List<KeptId> ids, Consumer<String> warnings) {
        Map<String, ListedRange> ranges = describe(
                        ids.stream().map(KeptId::range).distinct().toList())
                .stream()
                .collect(Collectors.toMap(ListedRange::name, range -> range));
        return ids.stream()
                .map(id -> open(id, ranges.get(id.range()), warnings))
                .toList();
    }

    private RangeBatches open(KeptId id, ListedRange range, Consumer<String> warnings) {
        if (range == null) {
            throw new Refused("The cluster at " + wire.address() + " does not keep " + id
                    + ", or you lack Read on its topic. 'kagami salvage list' shows the ranges that you may read.");
        } else if (id.toOffset() <= Math.max(id.fromOffset(), range.fromOffset()) || id.toOffset() > range.toOffset()) {
            throw new Refused(
                    "The range does not have the offsets of " + id + ". Its present ID is " + range.id() + ".");
        } else if (id.fromOffset() < range.fromOffset()) {
            warnings.accept("Warning: the offsets of " + id + " below " + range.fromOffset() + " are no longer kept.");
        }
        return new RangeBatches(this, range, id);
    }

    ReadKeptRangeResponse read(KeptId id, long offset) {
        ReadKeptRangeResponse page = wire.mirrors(
                PrivateApi.READ_KEPT_RANGE, new ReadKeptRangeRequest(id.range(), offset), ReadKeptRangeResponse.class);
        wire.check(page.errorCode(), page.errorMessage(), "Cannot read " + id);
        if (page.nextOffset() >= 0 && page.nextOffset() <= offset) {
            throw new Refused("Invalid response from " + wire.address() + ": the next offset of " + id
                    + " does not advance past " + offset + ".");
        }
        return page;
    }

    static List<BatchView> batches(KeptId id, ReadKeptRangeResponse page) {
        try {
            List<BatchView> batches = RecordBatches.of(page.batches());
            if (!batches.stream().allMatch(BatchView::valid)) {
                throw new MalformedRecords("batch checksum mismatch");
            }
            return batches;
        } catch (MalformedRecords e) {
            throw new Refused(id + " has arrived corrupt: " + e.getMessage() + ". Repeat the command.", e);
        }
    }
}
