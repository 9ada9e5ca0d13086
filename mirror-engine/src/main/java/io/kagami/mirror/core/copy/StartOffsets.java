package io.kagami.mirror.core.copy;

import io.kagami.protocol.ledger.LeftOut;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A start position, resolved to offsets for one topic. It is stored as an internal topic config in the metadata record that creates the topic, so
 * it is resolved exactly once.
 *
 * @param partitions by partition number; partitions that were added later have no entry
 */
public record StartOffsets(StartPosition position, List<LeftOut> partitions) {
    /** The value is {@code POSITION;START-END,START-END,...}, with an empty entry for a partition that is copied whole. */
    public static final String CONFIG = "mirror.start.offsets";

    /** DescribeConfigs cannot return a longer value. */
    public static final int CHARACTERS_MAX = Short.MAX_VALUE;

    public static final StartOffsets NONE = new StartOffsets(StartPosition.EARLIEST, List.of());

    private static final Pattern RANGE = Pattern.compile("([0-9]+)-([0-9]+)");

    public StartOffsets {
        partitions = List.copyOf(partitions);
    }

    /** Reads a topic's configs. Clients can set any value on a regular topic; one that is malformed leaves nothing out. */
    public static StartOffsets of(Map<String, String> configs) {
        String[] fields = configs.getOrDefault(CONFIG, "").split(";", -1);
        if (fields.length != 2) {
            return NONE;
        }
        try {
            List<LeftOut> partitions = new ArrayList<>();
            for (String entry : fields[1].split(",", -1)) {
                Matcher range = RANGE.matcher(entry);
                if (range.matches()) {
                    partitions.add(LeftOut.of(Long.parseLong(range.group(1)), Long.parseLong(range.group(2))));
                } else if (entry.isEmpty()) {
                    partitions.add(LeftOut.NONE);
                } else {
                    return NONE;
                }
            }
            return new StartOffsets(StartPosition.parse(fields[0]), partitions);
        } catch (IllegalArgumentException malformed) {
            return NONE;
        }
    }

    /** The value of {@link #CONFIG}; null if nothing is left out. */
    public String configValue() {
        return isEmpty()
                ? null
                : partitions.stream()
                        .map(range -> range.isEmpty() ? "" : range.startOffset() + "-" + range.endOffset())
                        .collect(Collectors.joining(",", position + ";", ""));
    }

    public LeftOut leftOut(int partition) {
        return partition < partitions.size() ? partitions.get(partition) : LeftOut.NONE;
    }

    public boolean isEmpty() {
        return partitions.stream().allMatch(LeftOut::isEmpty);
    }

    /** Limits each partition's range to what its log lacks. A partition without a known log start offset keeps its range. */
    public StartOffsets below(Map<Integer, Long> logStarts) {
        List<LeftOut> lacking = new ArrayList<>();
        for (int partition = 0; partition < partitions.size(); partition++) {
            lacking.add(partitions.get(partition).below(logStarts.getOrDefault(partition, Long.MAX_VALUE)));
        }
        return new StartOffsets(position, lacking);
    }

    /** One sentence for command results and receipts. */
    public String summary(boolean compacted) {
        String subject = position.isEarliest() ? "topics.start.offsets" : "the start position " + position;
        if (isEmpty()) {
            return subject + " leaves nothing out";
        }
        long offsets = partitions.stream().mapToLong(LeftOut::offsets).sum();
        long affected = partitions.stream().filter(range -> !range.isEmpty()).count();
        return subject + " leaves out " + offsets + (offsets == 1 ? " offset" : " offsets")
                + " in " + affected + (affected == 1 ? " partition" : " partitions")
                + ", including the earlier records of any transaction that spans it"
                + (compacted ? "; the topic is compacted, so keys that were last written before it are missing" : "");
    }
}
