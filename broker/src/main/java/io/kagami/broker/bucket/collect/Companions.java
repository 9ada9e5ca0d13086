package io.kagami.broker.bucket.collect;

import io.kagami.broker.bucket.collect.References.Fault;
import io.kagami.broker.bucket.format.BucketReader;
import io.kagami.broker.bucket.format.Point;
import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.bucket.format.Substitutes;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.broker.metadata.core.PartitionId;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Keeps the {@link Substitutes} of pinned points, by pinning the points that supply them. Such a companion lasts as long as any pin of the point
 * that it serves.
 *
 * @param pins all of one cluster
 */
public record Companions(ObjectStore store, List<Points.Pin> pins) {
    /** The companions that no pin needs any more. */
    List<Points.Pin> orphans() {
        return pins.stream()
                .filter(pin -> pins.stream()
                        .noneMatch(owner ->
                                !owner.isCompanion() && owner.companionName().equals(pin.companionName())))
                .toList();
    }

    /** Adds companions for the pin's missing objects, and for the damaged ones among the suspects. */
    void add(Points.Pin pin, Predicate<ObjectKey> suspects) throws BucketException {
        Points points = new Points(store);
        Point point = points.read(pin.point());
        List<Fault> faults = new ArrayList<>();
        ObjectCheck.findMissing(store, pin.point().prefix(), point.heads(), faults::add);
        References.walk(store, point.heads(), new ObjectCheck.Reading(store, suspects, faults::add));
        BucketReader reader = new BucketReader(store);
        Substitutes kept = new Substitutes(points, reader, point)
                .among(pins.stream()
                        .filter(other -> other.companionName().equals(pin.companionName()))
                        .map(Points.Pin::point)
                        .toList());
        Substitutes any = new Substitutes(points, reader, point);
        Set<PointKey> donors = new LinkedHashSet<>();
        for (Fault fault : faults) {
            boolean helps = !supplies(kept, reader, point, fault) && supplies(any, reader, point, fault);
            List<PointKey> used = any.takeDonors();
            if (helps) {
                donors.addAll(used);
            }
        }
        for (PointKey donor : donors) {
            points.pin(pin.companionName(), points.read(donor));
        }
    }

    /** The first missing object of the pin whose offsets no other point has. */
    public static Optional<BucketException> firstLoss(ObjectStore store, Points.Pin pin) throws BucketException {
        try {
            Point point = Point.load(store, pin.path());
            BucketReader reader = new BucketReader(store);
            Substitutes any = new Substitutes(new Points(store), reader, point);
            ObjectCheck.findMissing(store, pin.point().prefix(), point.heads(), fault -> {
                if (!supplies(any, reader, point, fault)) {
                    throw fault.cause();
                }
            });
            return Optional.empty();
        } catch (BucketException e) {
            return Optional.of(e.requireLoss());
        }
    }

    /** Reads the fault's range as a recovery would. */
    private static boolean supplies(Substitutes substitutes, BucketReader reader, Point point, Fault fault)
            throws BucketException {
        PartitionId partition = fault.use().partition();
        BucketReader.Layout layout = reader.layout(
                partition,
                point.head(partition),
                fault.use().startOffset(),
                fault.use().endOffset());
        List<Verification.Damage> damage = new ArrayList<>();
        try {
            for (BucketReader.Loss loss : layout.losses()) {
                damage.add(Verification.substitute(substitutes, partition, loss));
            }
            for (ChunkRef run : layout.runs()) {
                damage.addAll(Verification.damageOf(reader, substitutes, partition, run));
            }
        } catch (BucketException e) {
            throw e;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return damage.stream().allMatch(Verification.Damage::substituted);
    }
}
