package io.kagami.raft.runtime;

import io.kagami.raft.Node;
import io.kagami.raft.Numbers;
import io.kagami.raft.ProposalFailed;
import io.kagami.raft.Quorum;
import io.kagami.raft.ReplicatedMachine;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/** The one history that all simulated nodes must agree on, and the safety properties of a group. */
final class History {
    /** A safety or progress property does not hold. */
    static final class Violation extends AssertionError {
        private static final long serialVersionUID = 1L;

        Violation(String message) {
            super(message);
        }
    }

    private record Ballot(Node voter, long term) {}

    private final List<Long> numbers = new ArrayList<>();
    private final List<Long> indexes = new ArrayList<>();
    private final Map<Long, Long> indexByNumber = new HashMap<>();
    /** The run of a node that made each proposal; the position is the proposal's number. */
    private final List<Object> proposers = new ArrayList<>();

    private final Map<Object, Long> lastByProposer = new HashMap<>();
    private final Set<Long> didNotHappen = new HashSet<>();
    private final Map<Long, Integer> leaders = new HashMap<>();
    private final Map<Ballot, Integer> votes = new HashMap<>();
    /** Kept, because callbacks and MicroRaft swallow what is thrown in them. */
    private String violation;

    int size() {
        return numbers.size();
    }

    void check() {
        if (violation != null) {
            throw new Violation(violation);
        }
    }

    void violated(String what) {
        if (violation == null) {
            violation = what;
        }
    }

    CompletableFuture<Long> propose(Replica replica, Numbers machine, int padding) {
        long number = proposers.size();
        proposers.add(replica);
        CompletableFuture<Long> outcome = replica.propose(Numbers.entry(number, padding));
        outcome.whenComplete((index, failure) -> {
            if (failure == null) {
                if (!index.equals(indexByNumber.get(number)) || machine.lastIndex < index) {
                    violated("proposal " + number + " was acknowledged at " + index + " but not applied there");
                }
            } else if (((ProposalFailed) failure).reason() != ProposalFailed.Reason.OUTCOME_UNKNOWN) {
                didNotHappen.add(number);
                if (indexByNumber.containsKey(number)) {
                    violated("proposal " + number + " was applied, but failed with " + failure);
                }
            }
        });
        return outcome;
    }

    void leader(long term, int id) {
        int known = leaders.computeIfAbsent(term, t -> id);
        if (known != id) {
            violated("two leaders in term " + term + ": " + known + " and " + id);
        }
    }

    void voters(List<Quorum.Peer> voters) {
        if (voters.stream().map(voter -> voter.node().id()).distinct().count() != voters.size()) {
            violated("a node id votes twice in " + voters);
        }
    }

    void vote(Node voter, long term, int candidate) {
        int known = votes.computeIfAbsent(new Ballot(voter, term), b -> candidate);
        if (known != candidate) {
            violated("two votes of node " + voter.id() + " in term " + term + ": " + known + " and " + candidate);
        }
    }

    /** A machine that compares everything it is given with the history. */
    ReplicatedMachine checking(Numbers machine, Predicate<Node> accepted) {
        return new ReplicatedMachine() {
            @Override
            public boolean accepts(Node node) {
                return accepted.test(node);
            }

            @Override
            public void apply(long index, byte[] entry) {
                machine.apply(index, entry);
                int position = machine.seen.size() - 1;
                record(position, index, machine.seen.get(position));
            }

            @Override
            public byte[] snapshot() {
                return machine.snapshot();
            }

            @Override
            public void restore(long index, byte[] snapshot) {
                machine.restore(index, snapshot);
                reached(index, machine);
                if (machine.seen.size() > numbers.size()
                        || !machine.seen.equals(numbers.subList(0, machine.seen.size()))) {
                    violated("the state differs from the history in the snapshot at index " + index);
                }
            }
        };
    }

    /** A node that has applied an index must have applied every proposal up to it. */
    void reached(long index, Numbers machine) {
        int size = machine.seen.size();
        if (size < indexes.size() && indexes.get(size) <= index) {
            violated("the state differs at index " + index + ": proposal " + numbers.get(size) + " is lost");
        }
    }

    private void record(int position, long index, long number) {
        if (position < numbers.size()) {
            if (numbers.get(position) != number || indexes.get(position) != index) {
                violated("the state differs at index " + index + ": proposal " + number + " in place of "
                        + numbers.get(position) + " at " + indexes.get(position));
            }
            return;
        }
        numbers.add(number);
        indexes.add(index);
        if (indexByNumber.put(number, index) != null) {
            violated("proposal " + number + " was applied twice");
        }
        if (didNotHappen.contains(number)) {
            violated("proposal " + number + " was applied after it was reported not to have happened");
        }
        Long before = lastByProposer.put(proposers.get((int) number), number);
        if (before != null && before > number) {
            violated("proposal " + number + " was applied after " + before);
        }
    }
}
