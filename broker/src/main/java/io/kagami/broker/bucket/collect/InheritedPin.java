package io.kagami.broker.bucket.collect;

import io.kagami.broker.bucket.format.Heartbeats;
import io.kagami.broker.bucket.format.Point;
import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.BucketState;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.broker.metadata.core.ObjectRef;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Checks that the cluster's pin keeps the objects that its heads have under other prefixes. Until the cluster stores points, it also sends the
 * {@link Heartbeats} that keep a command from removing the pin. For one thread at a time.
 */
final class InheritedPin {
    private final ObjectStore store;
    private String checkedPrefix = "";
    /** They stay sufficient, because a prefix inherits only at its beginning. Empty if it needs none. */
    private List<Points.Pin> sufficient = List.of();

    InheritedPin(ObjectStore store) {
        this.store = store;
    }

    Optional<Notice> check(BucketState bucket) throws BucketException {
        boolean checked = checkedPrefix.equals(bucket.prefix());
        if ((checked && sufficient.isEmpty()) || !bucket.hasOffloaded()) {
            return Optional.empty();
        }
        String name = Points.inheritedPinName(bucket.prefix());
        List<Points.Pin> pins = new Points(store).pinsNamed(name);
        if (!(checked && pins.equals(sufficient)) && !keepAll(pins, bucket)) {
            return Optional.of(StatusCode.BUCKET_PIN_MISSING.of("pin", name));
        }
        checkedPrefix = bucket.prefix();
        sufficient = pins;
        if (!pins.isEmpty() && bucket.progress().storedRound() == 0) {
            new Heartbeats(store).send(bucket.prefix());
        }
        return Optional.empty();
    }

    private boolean keepAll(List<Points.Pin> pins, BucketState bucket) throws BucketException {
        List<Point> pinned = new ArrayList<>();
        for (Points.Pin pin : pins) {
            pinned.add(new Points(store).read(pin.point()));
        }
        for (PartitionId id : bucket.heads().keySet()) {
            Set<ObjectKey> exposed = keysOf(id, bucket.head(id)).all;
            exposed.removeIf(key -> key.prefix().equals(bucket.prefix()));
            for (Point point : pinned) {
                Keys kept = keysOf(id, point.head(id));
                exposed.removeIf(key -> key.round() <= kept.protectedRound || kept.all.contains(key));
            }
            if (!exposed.isEmpty()) {
                return false;
            }
        }
        return true;
    }

    private Keys keysOf(PartitionId id, BucketHead head) throws BucketException {
        Keys keys = new Keys();
        head.chunks().pages().forEach(page -> keys.all.addAll(page.copies()));
        References.walkChunks(store, id, head.chunks(), keys);
        return keys;
    }

    private static final class Keys implements References.Visitor {
        private final Set<ObjectKey> all = new HashSet<>();
        /** The {@link Collector} keeps all that an unreadable page may list. */
        private long protectedRound = -1;

        @Override
        public void onBatches(ObjectRef object, List<References.Use> uses) {
            all.add(object.key());
        }

        @Override
        public void onUnreadable(References.Fault fault) {
            protectedRound = Math.max(protectedRound, fault.key().round());
        }
    }
}
