package io.kagami.broker.group.share.core;

import io.kagami.broker.core.group.GroupKey;
import io.kagami.broker.core.group.GroupSettings;
import java.util.Map;

/**
 * The configs of one share group that govern delivery.
 *
 * @param locksMax no further batch is delivered once the window spans this many offsets
 * @param reset a value of {@link OffsetReset}
 */
public record ShareRules(
        int lockMs, int deliveryLimit, int locksMax, boolean renewable, boolean readCommitted, String reset) {
    public static ShareRules of(GroupSettings settings, Map<String, String> overrides) {
        return new ShareRules(
                settings.number(GroupKey.SHARE_LOCK_DURATION, overrides),
                settings.number(GroupKey.SHARE_DELIVERY_LIMIT, overrides),
                settings.number(GroupKey.SHARE_RECORD_LOCKS, overrides),
                Boolean.parseBoolean(settings.value(GroupKey.SHARE_RENEW, overrides)),
                settings.value(GroupKey.SHARE_ISOLATION, overrides).equals("read_committed"),
                settings.value(GroupKey.SHARE_RESET, overrides));
    }

    /**
     * How many of {@code size} records that were delivered {@code count} times may go out together, or 0 for no limit. Records that keep
     * failing go out in smaller sets and finally alone, so that one bad record does not get its neighbours archived.
     */
    long throttled(long size, int count) {
        if (count < Math.max(2, (deliveryLimit + 1) / 2)) {
            return 0;
        }
        return count >= deliveryLimit - 1 ? 1 : Math.max(1, size / 2);
    }
}
