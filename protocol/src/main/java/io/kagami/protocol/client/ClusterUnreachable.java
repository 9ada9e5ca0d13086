package io.kagami.protocol.client;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Every known broker has failed. Brokers that failed for the same reason share one cause and one remedy. */
public final class ClusterUnreachable extends ConnectionClosed {
    private static final long serialVersionUID = 1L;
    private static final int REASONS_MAX = 3;
    private static final int ADDRESSES_MAX = 3;

    private final String faults;
    private final String remedy;
    private final boolean ownCluster;

    private ClusterUnreachable(String brokers, String faults, String remedy, boolean ownCluster) {
        super("no " + brokers + " is reachable: " + faults + (remedy == null ? "" : ". " + remedy), null);
        this.faults = faults;
        this.remedy = remedy;
        this.ownCluster = ownCluster;
    }

    static ClusterUnreachable of(List<Throwable> failures) {
        Map<String, List<ConnectFailed>> byReason = new TreeMap<>();
        for (Throwable failure : failures) {
            if (failure instanceof ConnectFailed failed) {
                byReason.computeIfAbsent(failed.reason, reason -> new ArrayList<>())
                        .add(failed);
            } else {
                byReason.putIfAbsent(String.valueOf(failure.getMessage()), new ArrayList<>());
            }
        }
        boolean ownCluster = byReason.containsKey(OwnCluster.REACHED.reason());
        List<String> faults = new ArrayList<>();
        Set<String> remedies = new LinkedHashSet<>();
        byReason.keySet().stream().limit(REASONS_MAX).forEach(reason -> {
            List<ConnectFailed> same = byReason.get(reason);
            same.sort(Comparator.comparing(failed -> failed.address));
            faults.add(same.isEmpty() ? reason : addresses(same) + " (" + reason + ")");
            same.stream()
                    .limit(1)
                    .flatMap(failed -> Stream.ofNullable(failed.remedy))
                    .forEach(remedies::add);
        });
        return new ClusterUnreachable(
                "broker",
                String.join(", ", faults),
                remedies.isEmpty() ? null : String.join(". ", remedies),
                ownCluster);
    }

    private static String addresses(List<ConnectFailed> failures) {
        int more = failures.size() - ADDRESSES_MAX;
        return failures.stream()
                        .limit(ADDRESSES_MAX)
                        .map(failed -> failed.address)
                        .collect(Collectors.joining(", "))
                + (more > 0 ? " and " + more + " more" : "");
    }

    /** The same failure, for a caller to whom the cluster is the "source" or the "target". */
    public ClusterUnreachable on(String side) {
        return new ClusterUnreachable(side + " broker", faults, remedy, ownCluster);
    }

    /** Whether one of the addresses leads to the client's own cluster. */
    public boolean reachesOwnCluster() {
        return ownCluster;
    }

    /** The addresses, each group with its reason. */
    public String faults() {
        return faults;
    }

    /** Null if the faults have none, or include their own. */
    public String remedy() {
        return remedy;
    }
}
