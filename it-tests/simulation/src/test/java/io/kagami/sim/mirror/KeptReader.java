package io.kagami.sim.mirror;

import io.kagami.protocol.MirrorMessages.DescribeKeptRangesRequest;
import io.kagami.protocol.MirrorMessages.DescribeKeptRangesResponse;
import io.kagami.protocol.MirrorMessages.ReadKeptRangeRequest;
import io.kagami.protocol.MirrorMessages.ReadKeptRangeResponse;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.ListedRange;
import io.kagami.sim.client.ReadCommitted;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Violation;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;

/** Reads kept ranges with the requests of {@code kagami salvage}. Each method blocks, makes one attempt, and throws {@link RequestFailed}. */
public record KeptReader(Operator operator) {
    public List<ListedRange> rangesOf(String topic) {
        var response = operator.send(
                PrivateApi.DESCRIBE_KEPT_RANGES,
                new DescribeKeptRangesRequest(List.of()),
                DescribeKeptRangesResponse.class);
        RequestFailed.check(response.errorCode(), response.errorMessage());
        return response.ranges().stream()
                .filter(range -> range.topic().equals(topic))
                .toList();
    }

    /** The committed records. Also audits the range's count. */
    public List<Record> read(ListedRange range) {
        return read(range, false);
    }

    /** @param compacted whether the replicas may differ in the records that their cleaners had removed */
    public List<Record> read(ListedRange range, boolean compacted) {

        List<RecordBatch> batches = new ArrayList<>();
        for (long offset = 0; offset >= 0; ) {
            var page = operator.send(
                    PrivateApi.READ_KEPT_RANGE,
                    new ReadKeptRangeRequest(range.name(), offset),
                    ReadKeptRangeResponse.class);
            RequestFailed.check(page.errorCode(), page.errorMessage());
            MemoryRecords.readableRecords(page.batches()).batches().forEach(batches::add);
            offset = page.nextOffset();
        }
        List<Record> records = ReadCommitted.visible(batches);
        long needed = compacted ? records.stream().map(Record::key).distinct().count() : records.size();
        boolean counted = (range.exact() && !compacted) ? needed == range.records() : needed <= range.records();
        Violation.require(
                counted || !rangesOf(range.topic()).contains(range),
                Invariant.KEPT_UNTIL_ACCEPTED,
                () -> range + " has the records "
                        + records.stream().map(Record::offset).toList() + " in " + batches);
        return records;
    }
}
