package io.kagami.cli.mirrors.inspect;

import io.kagami.cli.view.Numbers;
import io.kagami.cli.wire.Refused;
import io.kagami.cli.wire.Wire;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.client.admin.LogCalls;
import io.kagami.protocol.client.admin.Result;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.StatusCode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Compares what a start would copy with the destination's free disk space.
 *
 * @param bytes of one replica of the new topics, or -1 if unknown
 * @param freeBytes by broker; empty if unknown
 * @param upperBound whether the start position leaves out part of the bytes
 */
public record DiskForecast(long bytes, int replicationFactor, Map<Integer, Long> freeBytes, boolean upperBound) {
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
            findings.add(FindingKind.DISK.of(Severity.UNKNOWN, StatusCode.FREE_SPACE_UNKNOWN.of(e.getMessage())));
            return Map.of();
        }
        return free;
    }

    /** Assumes that the replicas are spread evenly. */
    long bytesPerBroker() {
        return bytes < 0 || freeBytes.isEmpty()
                ? -1
                : bytes * Math.min(replicationFactor, freeBytes.size()) / freeBytes.size();
    }

    long leastFreeBytes() {
        return freeBytes.values().stream().mapToLong(Long::longValue).min().orElse(-1);
    }

    public List<MirrorFinding> findings() {
        String estimate = (upperBound ? "up to " : "about ") + Numbers.bytes(bytesPerBroker());
        return freeBytes.entrySet().stream()
                .filter(broker -> broker.getValue() < bytesPerBroker())
                .map(broker ->
                        StatusCode.DISK_TOO_SMALL.of(broker.getKey(), Numbers.bytes(broker.getValue()), estimate))
                .map(notice -> FindingKind.DISK.of(upperBound ? Severity.WARNING : Severity.ERROR, notice))
                .toList();
    }

    String summary() {
        return "To copy: " + (upperBound ? "at most " : "") + Numbers.bytes(bytes) + ", with replication factor "
                + replicationFactor + " about " + Numbers.bytes(bytesPerBroker())
                + " per broker. Least free disk space: " + Numbers.bytes(leastFreeBytes()) + ".";
    }
}
