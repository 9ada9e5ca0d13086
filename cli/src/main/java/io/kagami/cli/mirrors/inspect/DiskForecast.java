package io.kagami.cli.mirrors.inspect;

import io.kagami.cli.view.Numbers;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.PlanClusterMirrorResponse;
import io.kagami.protocol.MirrorMessages.PlannedTopic;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.client.admin.LogCalls;
import io.kagami.protocol.client.admin.Result;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.StatusCode;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToLongFunction;

/**
 * Compares what a start would copy with the destination's free disk space.
 *
 * @param bytes of one replica of the new topics, or -1 if unknown
 * @param localBytes the part that would stay on disk, or -1
 * @param requiredBytes the part that must fit, because its topics do not offload, or -1
 * @param freeBytes by broker; empty if unknown
 * @param upperBound whether the start position leaves out part of the bytes
 */
public record DiskForecast(
        long bytes,
        long localBytes,
        long requiredBytes,
        int replicationFactor,
        Map<Integer, Long> freeBytes,
        boolean upperBound) {
    static DiskForecast of(PlanClusterMirrorResponse plan, Map<Integer, Long> freeBytes) {
        return new DiskForecast(
                sum(plan, PlannedTopic::bytes),
                sum(plan, DiskForecast::onDisk),
                sum(plan, topic -> topic.localBytes() == null ? topic.bytes() : 0),
                plan.replicationFactor(),
                freeBytes,
                !plan.startPosition().equals("earliest"));
    }

    static long onDisk(PlannedTopic topic) {
        return topic.localBytes() == null ? topic.bytes() : topic.localBytes();
    }

    private static long sum(PlanClusterMirrorResponse plan, ToLongFunction<PlannedTopic> size) {
        LongSummaryStatistics sizes = plan.topics().stream()
                .filter(topic -> topic.action().equals("CREATE"))
                .mapToLong(size)
                .summaryStatistics();
        return plan.sourceClusterId() == null || sizes.getMin() < 0 ? -1 : sizes.getSum();
    }

    /** Asks each destination broker; why one is missing is added to {@code findings}. */
    static Map<Integer, Long> freeBytes(Wire wire, List<MirrorFinding> findings) {
        Map<Integer, Long> free = new TreeMap<>();
        try {
            for (int broker : wire.metadata(List.of()).nodes().keySet()) {
                Result<List<LogCalls.Directory>> result = wire.call(broker, LogCalls.directories(List.of()));
                wire.check(
                        result.errorCode(), "DESCRIBE on the cluster is needed", "Cannot describe the log directories");
                // Directories of the same total size are taken to share a file system.
                Map<Long, Long> byDisk = new HashMap<>();
                result.value().stream()
                        .filter(directory -> directory.usableBytes() >= 0)
                        .forEach(directory -> byDisk.put(directory.totalBytes(), directory.usableBytes()));
                free.put(
                        broker,
                        byDisk.values().stream().mapToLong(Long::longValue).sum());
            }
        } catch (Refused e) {
            findings.add(FindingKind.DISK.of(
                    Severity.UNKNOWN,
                    StatusCode.NOT_CHECKED.of(
                            "reason", "the destination's free disk space is unknown: " + e.getMessage())));
            return Map.of();
        }
        return Collections.unmodifiableMap(free);
    }

    long bytesPerBroker() {
        return perBroker(localBytes);
    }

    /** Assumes that the replicas are spread evenly. */
    private long perBroker(long size) {
        return size < 0 || freeBytes.isEmpty()
                ? -1
                : size * Math.min(replicationFactor, freeBytes.size()) / freeBytes.size();
    }

    long leastFreeBytes() {
        return freeBytes.values().stream().mapToLong(Long::longValue).min().orElse(-1);
    }

    public List<MirrorFinding> findings() {
        String estimate = (upperBound ? "up to " : "about ") + Numbers.bytes(perBroker(requiredBytes));
        return freeBytes.entrySet().stream()
                .filter(broker -> broker.getValue() < perBroker(requiredBytes))
                .map(broker -> StatusCode.DISK_TOO_SMALL.of(
                        "broker", broker.getKey(), "free", Numbers.bytes(broker.getValue()), "estimate", estimate))
                .map(notice -> FindingKind.DISK.of(upperBound ? Severity.WARNING : Severity.ERROR, notice))
                .toList();
    }

    String summary(boolean hasBucket) {
        if (bytes < 0) {
            return "The size to copy is unknown. Least free disk space: " + Numbers.bytes(leastFreeBytes()) + ".";
        }
        return "To copy: " + (upperBound ? "at most " : "") + Numbers.bytes(bytes) + ", with replication factor "
                + replicationFactor + " about " + Numbers.bytes(bytesPerBroker())
                + " per broker. Least free disk space: " + Numbers.bytes(leastFreeBytes()) + "."
                + (bytesPerBroker() > Math.max(leastFreeBytes(), perBroker(requiredBytes))
                        ? " Offloading topics would keep less than their local retention."
                        : "")
                + (hasBucket ? " In the bucket: " + Numbers.bytes(bytes) + ", plus the backup's history." : "");
    }
}
