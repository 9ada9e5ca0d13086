package io.kagami.it.diff;

import java.time.InstantSource;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.apache.kafka.common.Uuid;

/** What two clusters cannot have in common is replaced by a word that says what it was: ids, addresses, directories, times, sizes. */
final class Masks {
    private static final long NOW_WITHIN_MS = TimeUnit.HOURS.toMillis(2);
    private static final Pattern UUID = Pattern.compile("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}");
    /** Fields that name a member. */
    private static final Set<String> MEMBERS = Set.of("memberId", "leader");
    /** Ids that a coordinator gives to members without one, in the form of Kafka's own. */
    private static final Pattern SHORT_UUID = Pattern.compile("[\\w-]{22}");
    /** Numbers of which only the sign is compared. */
    private static final Set<String> COUNTERS = Set.of(
            "finalizedFeaturesEpoch",
            "totalBytes",
            "usableBytes",
            "size",
            "producerId",
            "brokerEpoch",
            "lastCaughtUpTimestamp");

    /** Times in texts, also with a limit that lies as far before them as can be. */
    private static final Pattern NUMBER = Pattern.compile("(?<!\\w)-?\\d{13,19}(?!\\w)");

    private final Map<String, String> words;
    private final Map<Uuid, String> topics = new HashMap<>();

    /** @param words what one side says and what stands for it */
    Masks(Map<String, String> words) {
        this.words = new HashMap<>(words);
    }

    /** From now on that text is called by its name. */
    void word(String text, String name) {
        words.put(text, "<" + name + ">");
    }

    /** From now on the id of a topic is called by its name. */
    void topic(String name, Uuid id) {
        topics.put(id, "<id of " + name + ">");
    }

    Object mask(String field, Object value) {
        if (value instanceof Map<?, ?> map) {
            Map<String, Object> masked = new LinkedHashMap<>();
            map.forEach((key, v) -> masked.put((String) key, mask((String) key, v)));
            if (map.get("abortedTransactions") instanceof List<?> aborted
                    && map.get("records") instanceof List<?> batches) {
                masked.put("abortedTransactions", mask(field, withRecords(aborted, batches)));
            } else if (Boolean.TRUE.equals(map.get("control"))) {
                // nobody reads the time of a marker
                masked.remove("timestampType");
            }
            return masked;
        } else if (value instanceof List<?> list) {
            return list.stream().map(v -> mask(field, v)).toList();
        } else if (value instanceof Uuid id) {
            return id.equals(Uuid.ZERO_UUID) ? "no id" : topics.getOrDefault(id, "<id>");
        } else if (value instanceof Long number) {
            return number(field, number);
        } else if (value instanceof String text) {
            boolean given = MEMBERS.contains(field) && SHORT_UUID.matcher(text).matches();
            return given ? "<uuid>" : text(text);
        }
        return String.valueOf(value);
    }

    /** The aborted transactions that have records among these: it makes no difference to a consumer whether others are named. */
    private static List<?> withRecords(List<?> aborted, List<?> batches) {
        return aborted.stream()
                .filter(each -> {
                    long first = (Long) ((Map<?, ?>) each).get("firstOffset");
                    return batches.stream()
                            .map(batch -> (Map<?, ?>) batch)
                            .filter(batch -> (Long) batch.get("lastOffset") >= first)
                            .findFirst()
                            .filter(batch -> batch.get("control").equals(false))
                            .isPresent();
                })
                .toList();
    }

    private Object number(String field, long number) {
        if (COUNTERS.contains(field)) {
            return number < 0 ? "" + number : "<" + field + ">";
        } else if (field.equals("sessionId")) {
            return number == 0 ? "0" : "<session>";
        } else if (field.equals("port")) {
            return text("" + number);
        }
        return near(number) ? "<now>" : "" + number;
    }

    private static boolean near(long number) {
        return Math.abs(number - InstantSource.system().millis()) < NOW_WITHIN_MS;
    }

    private String text(String text) {
        String masked = text;
        for (Map.Entry<String, String> word : words.entrySet()) {
            // The digits of a port can also occur within a UUID.
            masked = word.getKey().matches("\\d+")
                    ? masked.replaceAll("(?<![0-9a-f])" + word.getKey() + "(?![0-9a-f])", word.getValue())
                    : masked.replace(word.getKey(), word.getValue());
        }
        masked = UUID.matcher(masked).replaceAll("<uuid>");
        return NUMBER.matcher(masked).replaceAll(match -> {
            long number = Long.parseLong(match.group());
            return near(number) || near(number + Long.MAX_VALUE) ? "<now>" : match.group();
        });
    }
}
