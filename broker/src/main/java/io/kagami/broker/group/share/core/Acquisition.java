package io.kagami.broker.group.share.core;

import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.ShareFetchResponseData.AcquiredRecords;

/** The offsets that one fetch has locked in one partition. */
public final class Acquisition {
    final ShareWindow.Lock lock;
    final boolean strict;
    private final List<AcquiredRecords> ranges = new ArrayList<>();
    private final long rangeSize;
    private long left;
    private int count;

    /**
     * @param strict whether {@code recordsMax} may split a batch
     * @param batchSize otherwise, a range takes no further batch once it has as many records; 0 for no limit
     */
    public Acquisition(String memberId, long deadlineMs, int recordsMax, boolean strict, int batchSize) {
        this.rangeSize = strict || batchSize <= 0 ? Long.MAX_VALUE : batchSize;
        this.lock = new ShareWindow.Lock(memberId, deadlineMs);
        this.left = recordsMax;
        this.strict = strict;
    }

    /** How many more records it wants. */
    public long left() {
        return Math.max(0, left);
    }

    public int count() {
        return count;
    }

    public List<AcquiredRecords> ranges() {
        return ranges;
    }

    void end() {
        left = 0;
    }

    void add(long first, long last, int deliveries) {
        AcquiredRecords previous = ranges.isEmpty() ? null : ranges.get(ranges.size() - 1);
        if (previous != null
                && previous.lastOffset() == first - 1
                && previous.deliveryCount() == deliveries
                && first - previous.firstOffset() < rangeSize) {
            previous.setLastOffset(last);
        } else {
            ranges.add(new AcquiredRecords()
                    .setFirstOffset(first)
                    .setLastOffset(last)
                    .setDeliveryCount((short) deliveries));
        }
        count += (int) (last - first + 1);
        left -= last - first + 1;
    }
}
